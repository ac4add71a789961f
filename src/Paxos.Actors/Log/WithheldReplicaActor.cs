using Akka.Actor;
using Akka.Event;
using Paxos.Actors.Roles;
using Paxos.Protocol.Log;
using Paxos.Protocol.Membership;
using Paxos.Remoting;

namespace Paxos.Actors.Log;

/// <summary>The record no longer stands against a replay, so the learner can start again.</summary>
internal sealed record ReplicaReleased : INoSerializationVerificationNeeded;

/// <summary>
/// Takes the place of a learner whose replay has differed from the node's <see cref="DigestRecord"/>. It ends when it has copied the
/// snapshot of a good replica, or when an operator accepts the results.
/// </summary>
/// <remarks>
/// Invariant: the copied snapshot covers the recorded slot, so this release replays no entry that it is known to treat differently.
/// </remarks>
internal sealed class WithheldReplicaActor(LogContext log) : UntypedActor, IWithTimers
{
    private static readonly TimeSpan AskInterval = TimeSpan.FromSeconds(1);

    private readonly ILoggingAdapter logger = Context.GetLogger();
    private readonly ReplicaPrint recorded = log.Record!.Open!.Print;
    private readonly CatchUpRequest download = new(log.Options.Retry);
    private Connectivity view = Connectivity.Nobody;
    private bool hasProgressed;

    public ITimerScheduler Timers { get; set; } = null!;

    private SnapshotStore Store => field ??= new SnapshotStore(log, onReplacing: () => { }, Self, logger);

    public static Props Props(LogContext log) => LocalProps.Create(() => new WithheldReplicaActor(log));

    protected override void PreStart() => Timers.StartPeriodicTimer(Ask.Instance, Ask.Instance, TimeSpan.Zero, AskInterval);

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case ConnectivityChanged changed:
                view = changed.View;
                break;
            case Ask:
                AskUnlessDownloading();
                break;
            case Delivery { Message: StateOffered offer } delivery when download.State == CatchUpState.Idle && IsGood(offer):
                download.FetchEntries(delivery.From, recorded.Slot);
                FetchChunk();
                break;
            case Delivery { Message: SnapshotChunk chunk } delivery
                when chunk.Slot >= recorded.Slot && download.TryTake(delivery.From, chunk):
                On(chunk);
                break;
            case Delivery { Message: AcceptResults order } when order.Boot == log.Group.Node.Board.Hearing.Boot:
                Release($"an operator has accepted the other results of the replay up to slot {recorded.Slot}");
                break;
        }
    }

    private void AskUnlessDownloading()
    {
        if (!hasProgressed)
        {
            download.End();
            foreach (var (node, _) in view.Heard)
                log.Group.Send(node, "", new StateWanted(recorded));
        }
        hasProgressed = false;
    }

    // A replica that has differed from others may be the only right one, so a majority does not vouch for its successor.
    private bool IsGood(StateOffered offer) =>
        offer.Slot == recorded.Slot && (offer.IsProven || !DifferingState.HasDiffered(log.Snapshots));

    private void FetchChunk()
    {
        hasProgressed = true;
        log.Group.Send(download.Source, "", download.NextChunk());
    }

    private void On(SnapshotChunk chunk)
    {
        var isStored = Store.Receive(chunk.Offset, chunk.Bytes);
        if (isStored && chunk.End < chunk.Total)
            FetchChunk();
        else if (isStored && Store.Accept(chunk.Slot, restore: _ => { }))
            Release($"the node has taken the state of slot {chunk.Slot} from node {download.Source}, instead of its own replay");
        else
            download.End();
    }

    private void Release(string how)
    {
        log.Record!.Discard();
        logger.Warning("Group {0}: {1}.", log.Group.Group, how);
        Context.Parent.Tell(new ReplicaReleased());
        Context.Stop(Self);
    }

    private sealed record Ask : INoSerializationVerificationNeeded
    {
        public static readonly Ask Instance = new();
    }
}
