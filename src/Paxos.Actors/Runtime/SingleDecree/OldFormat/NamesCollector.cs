using Akka.Actor;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Roles;
using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;
using Paxos.Remoting;

namespace Paxos.Actors.SingleDecree;

/// <summary>
/// Asks for the names of all decisions, each with its value if that is known already. There may be names without a decision among them.
/// </summary>
/// <param name="Done">Gets null if the old format has ended, so that the caller must list the names.</param>
internal sealed record CollectNames(TaskCompletionSource<IReadOnlyDictionary<string, Value?>?> Done) : INoSerializationVerificationNeeded;

/// <summary>Asks all voters for the names of their instances, until a quorum has sent all of them.</summary>
/// <remarks>
/// Every decision of the current epoch was accepted by a voter of that quorum. Each voter that has opened the epoch also knows what was
/// decided before (<see cref="Epochs"/>).
/// </remarks>
internal sealed class NamesCollector(GroupContext group, IActorRef roles, CollectNames request) : UntypedActor, IWithTimers
{
    private readonly Configuration configuration = group.Configuration;
    private readonly Dictionary<string, Value?> names = new(StringComparer.Ordinal);

    // The number after which the next page of each voter begins. The voters that are not in it have sent their last page.
    private readonly Dictionary<NodeId, ulong> next = group.Configuration.Voters.ToDictionary(voter => voter.Id, _ => 0UL);
    private TimeSpan deadline;
    private long keptBytes;

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart()
    {
        if (configuration.HasStore)
            Context.Stop(Self);
        Wait();
        Timers.StartPeriodicTimer(Again.Instance, Again.Instance, TimeSpan.Zero, group.Node.Settings.Retry.Max);
    }

    protected override void PostStop() => request.Done.TrySetResult(null);

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Delivery { Message: Copies page } delivery:
                On(delivery.From, page);
                break;
            case Again when Context.System.Scheduler.MonotonicClock >= deadline:
                Fail($"No majority of the voters answers. These have not sent all names of their decisions: {string.Join(", ", next.Keys)}.");
                break;
            case Again:
                foreach (var node in next.Keys)
                    Ask(node);
                break;
        }
    }

    private void On(NodeId from, Copies page)
    {
        if (page.Epoch != configuration.VoterEpoch || !next.TryGetValue(from, out var after) || page.After != after)
            return;
        var opened = page.Opened?.VoterEpoch ?? 0;
        if (page.Opened is { HasStore: true })
            Context.Stop(Self);
        else if (opened > configuration.VoterEpoch)
            Fail("The voters have just changed. Try again.");
        // This voter is still copying the decisions of earlier voters.
        if (opened != configuration.VoterEpoch)
            return;
        Wait();
        foreach (var copy in page.Items)
            Add(copy);
        if (page.IsLast)
        {
            next.Remove(from);
            FinishWithQuorum();
        }
        else
        {
            next[from] = page.Next;
            Ask(from);
        }
    }

    // A chosen value never changes, so nobody has to read it again. Values beyond the memory limit are read later.
    private void Add(InstanceCopy copy)
    {
        if (names.GetValueOrDefault(copy.Name) is not null)
            return;
        var kept = keptBytes < group.Node.Settings.Buffers.DecisionsLoaded ? copy.Chosen : null;
        keptBytes += kept?.Bytes.Length ?? 0;
        names[copy.Name] = kept;
    }

    private void Wait() => deadline = Context.System.Scheduler.MonotonicClock + (group.Node.Settings.OperationTimeout * 2);

    private void Ask(NodeId node)
    {
        var question = new Copy(configuration.VoterEpoch, next[node], IsPreceded: false);
        if (node == group.Node.Self.Id)
            roles.Tell(new Delivery(node, "", question));
        else
            group.Send(node, "", question);
    }

    private void FinishWithQuorum()
    {
        if (configuration.Voters.Length - next.Count < configuration.Rule.Phase1)
            return;
        request.Done.TrySetResult(names);
        Context.Stop(Self);
    }

    private void Fail(string why)
    {
        request.Done.TrySetException(new NotAppliedException(NotAppliedReason.NoQuorum, why));
        Context.Stop(Self);
    }

    private sealed record Again : INoSerializationVerificationNeeded
    {
        public static readonly Again Instance = new();
    }

    public static Props Props(GroupContext group, IActorRef roles, CollectNames request) =>
        LocalProps.Create(() => new NamesCollector(group, roles, request));
}
