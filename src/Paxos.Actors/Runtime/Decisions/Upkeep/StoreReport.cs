using Akka.Event;
using Paxos.Actors.Monitoring;
using Paxos.Actors.Roles;
using Paxos.Actors.State;
using Paxos.Protocol.SingleDecree;

namespace Paxos.Actors.SingleDecree;

/// <summary>Publishes the condition of the learner's store on the node's board.</summary>
internal sealed class StoreReport(GroupContext group, StoreLearner learner, KnownValues known, CopyLimit limit, ILoggingAdapter log)
{
    // Fewer rows are copied within a moment.
    private const ulong FarBehindRows = 1000;

    private DecisionBoard Board => group.Node.Board.Decisions;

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

    // The status shows the trouble as the reason why the node is not ready.
    public void SetTrouble(string? trouble)
    {
        group.Node.Board.Reported.Notices.Replace(
            NoticeTopic.Store, trouble is null ? [] : [new Notice(trouble) { IsInStatus = false }], log);
        Board.PublishStore(Board.Store with { Trouble = trouble });
    }
}
