using Akka.Event;
using Paxos.Actors.Monitoring;

namespace Paxos.Actors.Roles;

/// <summary>Raises a notice if a failure of a role repeats. While the node cannot write, that notice names the cause instead.</summary>
internal static class RoleNotices
{
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    /// <param name="role">Such as "learner of group shop".</param>
    public static void OnStopped(NodeContext node, string role, ILoggingAdapter log)
    {
        if (node.Board.Storage.Trouble is not null)
            return;
        var text = $"The {role} fails again and again. Look in the node's log for the cause, and remove it. The node keeps retrying.";
        var notice = new Notice(text) { Level = null, ShownAfter = Minute, EndsAfter = Minute + node.Settings.BackoffMax };
        node.Board.Reported.Notices.Raise(NoticeTopic.Roles, notice, log);
    }

    public static void OnDeletionEnded(NodeContext node, string persistenceId, Exception? failure, ILoggingAdapter log)
    {
        if (failure is null)
        {
            node.Board.Reported.Notices.Clear(NoticeTopic.Upkeep, persistenceId, log);
        }
        else if (node.Board.Storage.Trouble is null)
        {
            var text = $"The journal grows, because old records of {persistenceId} cannot be deleted. Check the journal's disk, or the "
                + $"permissions of its user. {failure.Message.ReplaceLineEndings(" ")}";
            // Only the next compaction tries again, and an idle role has none.
            var notice = new Notice(persistenceId, text) { ShownAfter = TimeSpan.FromSeconds(1), EndsAfter = TimeSpan.FromHours(1) };
            node.Board.Reported.Notices.Raise(NoticeTopic.Upkeep, notice, log);
        }
    }
}
