using Paxos.Actors.Monitoring;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests.Healing;

/// <summary>Simulated clusters that use auto-join and self-healing.</summary>
internal static class HealingCluster
{
    public const string Heals = "paxos.auto-join = on\npaxos.healing { enabled = on, evict-after = 15s }\n";

    /// <summary>Waits until the cluster has settled with these members, as VOTERS/LEARNERS. All of them must be up.</summary>
    public static Task HasAsync(this SimulatedCluster cluster, string members) => cluster.UntilAsync(
        () => members.Where(char.IsLetter).All(node => cluster[$"{node}"].Status is { IsReady: true, HasSettled: true } status && MembersIn(status) == members),
        $"the members are {members}");

    public static Task SaysAsync(this SimulatedCluster cluster, string node, string words) =>
        cluster.UntilAsync(() => cluster[node].Status.Missing?.Contains(words, StringComparison.Ordinal) == true, $"{node} says '{words}'");

    public static async Task WipeAsync(this SimulatedCluster cluster, params string[] nodes)
    {
        await Task.WhenAll(nodes.Select(cluster.CrashAsync));
        foreach (var node in nodes)
        {
            cluster.Wipe(node);
            cluster.Start(node);
        }
    }

    /// <summary>Waits for longer than any timeout of founding and self-healing.</summary>
    public static Task OutwaitAsync() => VirtualTime.DelayAsync(TimeSpan.FromSeconds(25));

    public static string MembersIn(NodeStatus status) =>
        $"{string.Concat(status.Groups[0].Voters.Select(member => member.Id))}/{string.Concat(status.Groups[0].Learners.Select(member => member.Id))}";
}
