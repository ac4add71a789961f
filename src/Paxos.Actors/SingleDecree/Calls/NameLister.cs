using Akka.Actor;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Roles;
using Paxos.Actors.Wire;
using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;
using Paxos.Remoting;

namespace Paxos.Actors.SingleDecree;

/// <summary>Asks for the first names in a range, sorted, and for more than its limit if there are more. Some may have no decision.</summary>
internal sealed record FindNames(NameRange Range, TaskCompletionSource<FoundNames> Done) : INoSerializationVerificationNeeded;

/// <param name="Retired">They cover each decision that is missing from the names, and may cover some of the names.</param>
internal sealed record FoundNames(IReadOnlyList<string> Names, RetiredRanges Retired);

/// <summary>Asks a quorum of the voters for one page of names.</summary>
/// <remarks>
/// Invariant: the page misses no decision that was made before the request. Each decision of the epoch was accepted by a voter of the
/// quorum, which stored the name first. The voters have copied the earlier decisions, and no later epoch opens while a quorum votes in this one.
/// </remarks>
internal sealed class NameLister(GroupContext group, FindNames request) : UntypedActor, IWithTimers
{
    private Configuration configuration = null!;
    private ListNames question = null!;
    private List<NodeId> silent = [];
    private List<string> names = [];
    private RetiredRanges retired;

    // For each voter, the position of its store up to which its ranges are known.
    private Dictionary<NodeId, ulong> rangesThrough = [];

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(GroupContext group, FindNames request) => LocalProps.Create(() => new NameLister(group, request));

    protected override void PreStart()
    {
        Begin();
        Timers.StartPeriodicTimer(Again.Instance, Again.Instance, group.Node.Settings.Retry.Max);
        Timers.StartSingleTimer(PoisonPill.Instance, PoisonPill.Instance, group.Node.Settings.OperationTimeout);
    }

    protected override void PostStop() => request.Done.TrySetException(new NotAppliedException(
        NotAppliedReason.NoQuorum,
        "No majority of the voters has listed its decisions in time. "
        + "These voters are down, are still loading their decisions, or are in a membership change: "
        + $"{string.Join(", ", silent)}."));

    protected override void OnReceive(object message)
    {
        if (group.Configuration.VoterEpoch != configuration.VoterEpoch)
            Begin();
        else if (message is Again)
            silent.ForEach(Ask);
        if (message is not Delivery { Message: NamesListed answer } delivery || answer.Id != question.Id || !silent.Contains(delivery.From))
            return;
        (names, retired) = (request.Range.Merge(names, answer.Names), retired.With(answer.Retired));
        if (answer.MoreRangesAfter == 0)
        {
            silent.Remove(delivery.From);
        }
        else if (answer.MoreRangesAfter > rangesThrough[delivery.From])
        {
            rangesThrough[delivery.From] = answer.MoreRangesAfter;
            Ask(delivery.From);
        }
        if (!Quorum.Of(configuration, voter => !silent.Contains(voter.Id)).CompletesPhase1)
            return;
        request.Done.TrySetResult(new FoundNames(names, retired));
        Context.Stop(Self);
    }

    private void Begin()
    {
        configuration = group.Configuration;
        question = new ListNames((ulong)group.Node.Platform.Random.NextInt64(), configuration.VoterEpoch, request.Range);
        silent = [.. configuration.Voters.Select(voter => voter.Id)];
        // This node's store has nearly all ranges, so the voters send only the newest.
        var known = group.Node.Board.Decisions.Known;
        var own = (known?.RangeCursors ?? []).Aggregate(known?.State ?? StoreState.Empty, (state, cursor) => state.Advance(cursor));
        retired = own.Retired;
        rangesThrough = configuration.Voters.ToDictionary(
            voter => voter.Id, voter => voter == group.Node.Self ? own.Head : own.CursorOf(voter));
        silent.ForEach(Ask);
    }

    private void Ask(NodeId voter)
    {
        var list = question with { RangesAfter = rangesThrough[voter] };
        if (voter == group.Node.Self.Id)
            Context.Parent.Tell(new Delivery(voter, "", list));
        else
            group.Send(voter, "", list);
    }

    private sealed record Again : INoSerializationVerificationNeeded
    {
        public static readonly Again Instance = new();
    }
}
