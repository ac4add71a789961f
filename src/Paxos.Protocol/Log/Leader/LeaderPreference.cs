using Paxos.Protocol.Membership;

namespace Paxos.Protocol.Log;

/// <summary>Tells the <see cref="LeaderBalancer"/> which preferred leaders are stable. No election knows of a preference.</summary>
/// <remarks>A node that keeps losing its groups must be stable for longer each time, so that a bad link causes few elections.</remarks>
/// <param name="isPreferred">
/// Another node must also prefer itself. So no group goes back and forth between two nodes whose settings differ.
/// </param>
/// <param name="stableRounds">For how many rounds one process of a node must be heard without a break.</param>
internal sealed class LeaderPreference(Func<NodeId, bool> isPreferred, int stableRounds)
{
    /// <summary>The wait of a node grows to this multiple of the first one.</summary>
    public const int MaxFactor = 16;

    private readonly Dictionary<NodeId, (ulong Boot, long Since)> heard = [];
    private readonly Dictionary<NodeId, (int Factor, long At)> losses = [];
    private readonly Dictionary<GroupId, NodeId> leaders = [];
    private long round;

    public bool Prefers(NodeId node) => isPreferred(node);

    public bool IsStable(NodeId node) =>
        Prefers(node) && heard.TryGetValue(node, out var known) && round - known.Since >= (long)stableRounds * FactorOf(node);

    /// <summary>Notes a break, which may be shorter than a round.</summary>
    public void On(Connectivity view)
    {
        foreach (var gone in heard.Keys.Where(node => !view.Hears(node)).ToList())
            heard.Remove(gone);
    }

    public void OnRound(Connectivity view, IReadOnlyList<GroupLead> groups)
    {
        round++;
        On(view);
        foreach (var (node, pong) in view.Heard.Where(each => heard.GetValueOrDefault(each.Key).Boot != each.Value.Boot))
            heard[node] = (pong.Boot, round);
        foreach (var group in groups.Where(group => group.Leader != default))
        {
            if (leaders.TryGetValue(group.Group, out var before) && Prefers(before) && !Prefers(group.Leader))
                OnLoss(before);
            leaders[group.Group] = group.Leader;
        }
    }

    private int FactorOf(NodeId node) => losses.TryGetValue(node, out var last) ? last.Factor : 1;

    private void OnLoss(NodeId node)
    {
        heard.Remove(node);
        var hasLost = losses.TryGetValue(node, out var last);
        // The groups of one outage get their new leaders in different rounds.
        if (hasLost && round - last.At < stableRounds)
            return;
        var isRepeated = hasLost && round - last.At < 4L * MaxFactor * stableRounds;
        losses[node] = (isRepeated ? Math.Min(2 * last.Factor, MaxFactor) : 1, round);
    }
}
