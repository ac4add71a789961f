using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.Protocol.Membership;

namespace Paxos.Actors.State;

/// <summary>Explains why a version of a state machine does not come into force.</summary>
internal sealed class VersionObstacles(LogGroup log, NodeId self, Connectivity view)
{
    private IEnumerable<NodeId> Others => log.State.InForce?.Configuration.Everyone.Where(node => node != self) ?? [];

    /// <summary>Names each member that is known to lack the version.</summary>
    public IEnumerable<string> Certain(int version)
    {
        if (log.NewestVersion < version)
            return [$"the NewestVersion of node {self} is {log.NewestVersion}"];
        return
            from node in Others
            where view.Hears(node)
            let theirs = view.VersionOf(log.Group, self, [node])
            where theirs < version
            select $"the NewestVersion of node {node} is {theirs}";
    }

    /// <summary>Also names the members that are down or withhold their replica, because they may need an older release.</summary>
    public IEnumerable<string> All(int version) => Certain(version)
        .Concat(Others.Where(node => !view.Hears(node)).Select(node => $"node {node} is not heard"))
        .Concat(Others.Where(node => view.Withholds(node, log.Group))
            .Select(node => $"the replay of node {node} has not passed its check"));

    /// <summary>Returns why the newest version of this node is not in force, or null if it is or soon will be.</summary>
    public string? Notice() => log.Board.Version < log.NewestVersion && All(log.NewestVersion).ToList() is [_, ..] obstacles
        ? $"The state machine '{log.Group}' stays at version {log.Board.Version}, although this node has version {log.NewestVersion}, "
            + $"because {string.Join(", and ", obstacles)}."
        : null;
}
