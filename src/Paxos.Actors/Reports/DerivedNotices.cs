using Akka.Actor;
using Paxos.Actors.Monitoring;
using Paxos.Actors.State;
using Paxos.Remoting.Security;

namespace Paxos.Actors.Reports;

/// <summary>The notices that no actor raises, because they follow from the facts of the node.</summary>
internal static class DerivedNotices
{
    public static void Register(StatusBoard board, ActorSystem system)
    {
        var notices = board.Reported.Notices;
        notices.Derive(NoticeTopic.Quota, board.Quota.Notices);
        notices.Derive(NoticeTopic.Ranges, () => OfRanges(board));
        notices.Derive(NoticeTopic.Rollout, () => OfLeaders(board).Concat(OfVersions(board)));
        // The credentials log their problems themselves, because clients have them too.
        notices.Derive(
            NoticeTopic.Certificates, () => ServerCertificates.ProblemsOf(system).Select(text => new Notice(text) { Level = null }));
    }

    private static IEnumerable<Notice> OfRanges(StatusBoard board) =>
        RangeLimit.Notice(board.Decisions.Known?.State.Retired ?? default) is { } text ? [new Notice("ranges", text)] : [];

    // A node that has just started may still have old members.
    private static IEnumerable<Notice> OfLeaders(StatusBoard board) => board.Peers.Preferred
        .Notices(board.Logs.All.Count > 0 ? board.Logs.Membership.State.InForce?.Configuration : null)
        .Select(text => new Notice(text) { RaisesUntilLogged = 2 });

    // Not logged, because each rollout of a version has this notice for a while.
    private static IEnumerable<Notice> OfVersions(StatusBoard board) => board.Logs.All
        .Select(log => new VersionObstacles(log, board.Self, board.Hearing).Notice())
        .OfType<string>()
        .Select(text => new Notice(text) { Level = null });
}
