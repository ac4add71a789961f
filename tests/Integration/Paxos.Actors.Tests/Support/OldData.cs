using Paxos.Protocol;
using Paxos.TestKit.Clusters;
using Paxos.Verification.Campaign;

namespace Paxos.Actors.Tests;

/// <summary>Gives the nodes of a simulated cluster the data of an earlier release. Each decided name has itself as its value.</summary>
internal static class OldData
{
    /// <summary>The value of the register "lamp" in the old log.</summary>
    public const string Lamp = "on";

    public static string Protocol => Environment.GetEnvironmentVariable("PAXOS_PROTOCOL") ?? "paxos";

    /// <summary>
    /// Returns the decided names. Each was accepted by just a majority, and every second one was learned by one node. The other voters have
    /// accepted another value before.
    /// </summary>
    public static List<string> InstallOld(this SimulatedCluster cluster, int count, string prefix = "order", OldCluster? old = null)
    {
        old ??= new OldCluster(Protocol, groups: 1);
        List<string> names = [.. Enumerable.Range(0, count).Select(i => $"{prefix}/{i}").Order(StringComparer.Ordinal)];
        var voters = cluster.Names.Except(old.Learners).ToList();
        foreach (var (i, name) in names.Index())
        {
            var quorum = Enumerable.Range(i, (voters.Count / 2) + 1).Select(place => voters[place % voters.Count]).ToList();
            old.Accept(name, "outvoted", round: 1, voters.Except(quorum));
            old.Accept(name, name, round: 2, quorum);
            old.Learn(name, name, quorum.Take(i % 2));
        }
        old.Registers["lamp"] = Value.FromUtf8(Lamp);
        cluster.Install(old.WriteTo);
        return names;
    }

    public static Task StartAllAsync(this SimulatedCluster cluster)
    {
        foreach (var node in cluster.Names)
            cluster.Start(node);
        return cluster.ReadyAsync();
    }
}
