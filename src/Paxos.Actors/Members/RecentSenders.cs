using Paxos.Actors.Roles;
using Paxos.Actors.Wire;
using Paxos.Protocol;
using Paxos.Protocol.Membership;

namespace Paxos.Actors.Members;

/// <param name="WhyUnrelated">Set if the node belongs to another cluster of the same name.</param>
internal sealed record RecentSender(Member Member, string Address, bool IsEmpty, string? WhyUnrelated, long HeardAtMs);

/// <summary>This node and all nodes that have recently sent it a heartbeat, whether it ignores them or not.</summary>
internal sealed class RecentSenders(NodeContext node, Formation formation)
{
    private readonly List<RecentSender> others = [];

    public IEnumerable<RecentSender> All => others.Append(new RecentSender(node.Self, node.Settings.Self.Address, formation.Genesis is null, null, 0));

    /// <summary>The nodes that share their id with another one.</summary>
    public IEnumerable<IGrouping<NodeId, RecentSender>> Twins =>
        All.Where(sender => sender.WhyUnrelated is null).GroupBy(sender => sender.Member.Id).Where(same => same.Count() > 1).OrderBy(same => same.Key);

    public bool Contains(Member member) => All.Any(sender => sender.Member == member);

    /// <summary>Returns true if no node with this id has sent a recent heartbeat, or if one of them has no genesis.</summary>
    public bool MayBeNew(NodeId peer) =>
        !others.Exists(sender => sender.Member.Id == peer) || others.Exists(sender => sender.Member.Id == peer && sender.IsEmpty);

    /// <param name="address">HOST:PORT. A node's own spelling may also have capitals, and the name of its actor system.</param>
    public bool HasOneAt(string address) => All.Any(sender => sender.Address.Split('@')[^1].Equals(address, StringComparison.OrdinalIgnoreCase));

    public void Hear(Member from, Heartbeat heartbeat)
    {
        // Another incarnation at the same address has ended.
        others.RemoveAll(sender => sender.Member == from || (sender.Member.Id == from.Id && sender.Address == heartbeat.Address));
        if (others.Count < ClusterSearch.MaxNodes)
            others.Add(new RecentSender(from, heartbeat.Address, heartbeat.Hello.Genesis is null, formation.WhyUnrelated(from, heartbeat.Hello), node.Platform.NowMs));
    }

    public void ForgetSilent() => others.RemoveAll(sender => node.Platform.NowMs - sender.HeardAtMs >= node.Settings.SilentAfter.TotalMilliseconds);
}
