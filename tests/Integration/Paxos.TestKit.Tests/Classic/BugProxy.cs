using Akka.Actor;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Messaging;
using Paxos.Coordination;
using Paxos.Coordination.Messaging;
using Paxos.TestKit.Clusters;

namespace Paxos.TestKit.Tests.Classic;

public enum AssignerBug
{
    None,

    /// <summary>The assigner adds a reset to the workers that it knows.</summary>
    IgnoredReset,

    /// <summary>The assigner keeps writing after it has lost its leadership, and sends no token.</summary>
    IgnoredLoss,

    /// <summary>The assigner skips the write of a plan that is stored, and believes that a failed write has left it there.</summary>
    UnknownTakenForFailure,

    /// <summary>No bug, but the control: the assigner skips such writes too, except after an unknown outcome.</summary>
    NoneButSkipsWrites,

    /// <summary>The assigner fences the writes of all its terms with the token of the first one.</summary>
    TokenOfEarlierTerm,
}

/// <summary>A write that an assigner believes to have succeeded.</summary>
/// <param name="NewestBefore">The highest version of the plan that any node had seen when the write began.</param>
internal sealed record ConfirmedPlan(ulong Token, ulong Version, ulong NewestBefore, bool IsStillHeld);

internal sealed class PlanHistory
{
    public ulong Newest { get; set; }

    public List<ConfirmedPlan> Confirmed { get; } = [];

    public List<NotAppliedReason> Refusals { get; } = [];

    /// <summary>The writes that an instance of the assigner began during its previous write, or right after that one failed.</summary>
    public int HastyWrites { get; set; }

    /// <summary>The writes that were refused as stale, although no later assigner had been elected.</summary>
    public int FencedOffLeaders { get; set; }

    public ulong NewestToken { get; set; }
}

/// <summary>Sits between an assigner and its gateway. It records the writes, and alters messages as if the assigner had a bug.</summary>
internal sealed class BugProxy(IActorRef gateway, AssignerBug bug, PlanHistory history) : UntypedActor
{
    private static readonly TimeSpan MinPause = TimeSpan.FromMilliseconds(900);

    // A skipped write needs several writes of one leader. With the default timeout, takeovers fill most of a run.
    private static readonly LockOptions ShortLeadership = new() { Timeout = TimeSpan.FromSeconds(3) };

    // As in the gateway, only the first write is in progress.
    private readonly Queue<Put<string[]>> writes = [];
    private IActorRef assigner = ActorRefs.Nobody;
    private Granted? grant;
    private (string[] Plan, ulong? Token, PutSuccess Reply)? stored;
    private ulong? firstToken;
    private ulong newestBefore;
    private bool hasPassedReset;

    // The last write of the assigner's current instance, and the earliest time for its next one.
    private (Put<string[]>? Put, TimeSpan NextAt) last;

    private bool SkipsWrites => bug is AssignerBug.UnknownTakenForFailure or AssignerBug.NoneButSkipsWrites;

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Paxos.Coordination.Messaging.Campaign campaign:
                (assigner, last, hasPassedReset) = (campaign.Holder, default, false);
                gateway.Tell(campaign with { Holder = Self, Options = SkipsWrites ? ShortLeadership : campaign.Options });
                break;
            case Subscribe<byte[]> subscribe:
                gateway.Tell(subscribe with { Subscriber = Self });
                gateway.Tell(new Subscribe<string[]>("plan", Self));
                break;
            case Changed<string[]> { Changes: [{ Value: { } plan }] }:
                history.Newest = Math.Max(history.Newest, plan.Version);
                break;
            case Changed<byte[]> changed when bug == AssignerBug.IgnoredReset:
                // The assigner begins with its first reset.
                assigner.Tell(changed with { IsReset = changed.IsReset && !hasPassedReset });
                hasPassedReset |= changed.IsReset;
                break;
            case GrantLost when bug == AssignerBug.IgnoredLoss:
            case Changed<string[]> or RequestFailed { Original: Subscribe<string[]> }:
                break;
            case Granted granted:
                (grant, firstToken) = (granted, firstToken ?? granted.Token);
                history.NewestToken = Math.Max(history.NewestToken, granted.Token);
                assigner.Tell(bug == AssignerBug.IgnoredLoss ? new Granted(granted.Name, granted.Token) : granted);
                break;
            case Put<string[]> put:
                if (VirtualTime.Elapsed < last.NextAt)
                    history.HastyWrites++;
                last = (put, TimeSpan.MaxValue);
                writes.Enqueue(put);
                if (writes.Count == 1)
                    Send(put);
                break;
            case PutSuccess or RequestFailed { Original: Put<string[]> }:
                OnAnswer(writes.Dequeue(), message);
                break;
            default:
                assigner.Tell(message);
                break;
        }
    }

    private void Send(Put<string[]> put)
    {
        newestBefore = history.Newest;
        if (SkipsWrites && stored is var (plan, token, reply) && token == put.Options.FencingToken && plan.SequenceEqual(put.Value))
            Self.Tell(reply with { Request = put.Request });
        else if (bug == AssignerBug.TokenOfEarlierTerm)
            gateway.Tell(put with { Options = new() { FencingToken = firstToken } });
        else
            gateway.Tell(bug == AssignerBug.IgnoredLoss ? put with { Options = default } : put);
    }

    private void OnAnswer(Put<string[]> put, object answer)
    {
        if (answer is PutSuccess success)
        {
            var token = put.Options.FencingToken!.Value;
            stored = (put.Value, token, success);
            history.Confirmed.Add(new ConfirmedPlan(token, success.Version, newestBefore, grant!.Token == token && grant.IsHeld));
        }
        if (answer is RequestFailed { MayHaveBeenApplied: true } && bug != AssignerBug.UnknownTakenForFailure)
            stored = null;
        if (answer is RequestFailed { Cause: NotAppliedException refusal })
            history.Refusals.Add(refusal.Reason);
        if (answer is RequestFailed { Cause: StaleFencingTokenException } && put.Options.FencingToken == history.NewestToken)
            history.FencedOffLeaders++;
        if (ReferenceEquals(put, last.Put))
            last.NextAt = VirtualTime.Elapsed + (answer is RequestFailed ? MinPause : TimeSpan.Zero);
        assigner.Tell(answer);
        if (writes.TryPeek(out var next))
            Send(next);
    }
}
