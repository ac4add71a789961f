using System.Text.RegularExpressions;
using Akka.Event;
using Paxos.Actors.Monitoring;

namespace Paxos.Actors.Reports;

/// <summary>Logs what the node waits for, once for each change, and logs the end of the wait.</summary>
internal sealed class ReadinessLog(ILoggingAdapter log)
{
    // Matches a count or a size, but not the digits in a name such as paxos-1.
    private static readonly Regex Number = new(@"(?<=[ (])\d+([.,]\d+)*");

    // The reasons without their numbers. Null means ready.
    private string? previous;
    private string? logged;

    /// <summary>Call this at a fixed interval. A wait that only one call sees, such as an election, is not logged.</summary>
    public void Observe(NodeStatus status)
    {
        // These states are final, and the endpoint has logged their reason as an error.
        if (status.State is NodeState.Refused or NodeState.Failed)
            return;
        var reason = ReasonOf(status);
        var current = reason is null ? null : Number.Replace(reason, "#");
        // A wait gets its first line even if its reason keeps changing.
        var hasLasted = logged is null ? previous is not null : previous == current;
        previous = current;
        if (!hasLasted || current == logged)
            return;
        logged = current;
        if (reason is null)
            log.Info("Node {0} is ready.", status.Node);
        else
            log.Info("Not ready yet. {0}", reason);
    }

    // The notices and the advice for a stopped replica are left out, because their owners log them.
    private static string? ReasonOf(NodeStatus status) =>
        status.Groups.FirstOrDefault(group => group.Reason is not null) is { IsStopped: true } stopped
            ? $"The replica of group {stopped.Group} is stopped."
            : status.Obstacle;
}
