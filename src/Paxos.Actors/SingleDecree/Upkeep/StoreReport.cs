using Akka.Event;
using Paxos.Actors.Roles;
using Paxos.Actors.State;
using Paxos.Protocol.SingleDecree;

namespace Paxos.Actors.SingleDecree;

/// <summary>Publishes the condition of the learner's store on the node's board.</summary>
internal sealed class StoreReport(GroupContext group, StoreLearner learner, KnownValues known, CopyLimit limit, ILoggingAdapter log)
{
    // Fewer rows are copied within a moment.
    private const ulong FarBehindRows = 1000;

    public bool NeedsTestWrite => Health.IsStoreFailing;

    private DecisionBoard Board => group.Node.Board.Decisions;

    private StorageHealth Health => group.Node.Board.Storage;

    // A store that was copied after a retirement has fewer positions than its sources, so there only its cursors tell.
    private bool IsFarBehind => Board.Known is not null && group.Node.Board.Peers.LastOfAll.Any(peer =>
        peer.Stored is { } head && head.Position > Math.Max(known.Marked, known.State.CursorOf(head.Source)) + FarBehindRows);

    public void Publish(string? damage)
    {
        known.RangeCursors = learner.RangeCursors;
        var lags = learner.Lags(group.Configuration);
        Board.PublishStore(Board.Store with
        {
            Damage = damage,
            Lags = lags,
            IsFarBehind = lags && IsFarBehind,
            IsFull = !limit.HasRoom,
            CopyWait = limit.Wait,
        });
    }

    public void OnFailed(string trouble) => Health.OnWriteFailed(StorageHealth.Store, trouble, log);

    public void OnWritten() => Health.OnWritten(StorageHealth.Store, log);
}
