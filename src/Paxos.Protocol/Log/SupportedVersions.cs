using Paxos.Protocol.Membership;

namespace Paxos.Protocol.Log;

/// <summary>Reads from the heartbeats which versions of a state machine the nodes support.</summary>
internal static class SupportedVersions
{
    public static int OwnVersionOf(this Connectivity view, GroupId group) => Find(view.Versions, group) ?? 0;

    /// <summary>
    /// Returns the newest version of a state machine that this node and all these nodes support, or 0 if one of them is not heard. A node
    /// that does not host the state machine does not count.
    /// </summary>
    public static int VersionOf(this Connectivity view, GroupId group, NodeId self, ReadOnlySpan<NodeId> nodes)
    {
        var shared = view.OwnVersionOf(group);
        foreach (var node in nodes)
        {
            if (node == self)
                continue;
            shared = view.Heard.TryGetValue(node, out var pong) ? Math.Min(shared, Find(pong.Versions, group) ?? shared) : 0;
        }
        return shared;
    }

    private static int? Find(EquatableArray<MachineVersion> versions, GroupId group)
    {
        foreach (var version in versions.AsSpan())
        {
            if (version.Group == group)
                return version.Newest;
        }
        return null;
    }
}
