using Paxos.Actors.Monitoring;

namespace Paxos.TestKit.Runtime;

internal static class StatusLine
{
    /// <summary>Returns the status of a node as one line, for the message of a failed spec.</summary>
    public static string Of(NodeStatus status)
    {
        var groups = status.Groups.Select(group =>
            $"{group.Group} led by {(group.Leader is { } leader ? $"{leader}" : "nobody")} at {group.Ballot}, chosen {group.Chosen}, applied {group.Applied}"
            + (group.QuorumConnected ? "" : ", hears no quorum") + (group.Reason is null ? "" : $", {group.Reason}"));
        var peers = status.Peers.Select(peer => peer.HeardAgo is { } ago ? $"{peer.Id} heard {ago.TotalSeconds:0.0} s ago" : $"{peer.Id} never heard");
        return $"{status.State}{(status.Reason is null ? "" : $" ({status.Reason})")}; {string.Join("; ", groups.Concat(peers))}";
    }
}
