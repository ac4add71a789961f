using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

/// <summary>Starts simulated clusters with the shipped timeouts, without leases, and in which no message may fall back to JSON.</summary>
public static class Simulated
{
    /// <summary>Akka.Persistence.Sql, the default in apps.</summary>
    public const string OnSqlJournal = SpecJournal.Sql;

    public const string Joins = "paxos.bootstrap = off\npaxos.join = on\n";

    private static readonly string Common = $$"""
        {{SpecJournal.Default}}
        akka.actor.serialize-messages = on
        akka.actor.serialize-creators = on
        akka.actor.serialization-bindings { "System.Object" = refuse }
        akka.actor.serializers { refuse = "Paxos.Actors.Tests.RefusingSerializer, Paxos.Actors.Tests" }
        paxos.leases = off
        """;

    // Specs with this data must pass on all journals.
    public static readonly TheoryData<string> Journals = [SpecJournal.Segments, SpecJournal.Sqlite, SpecJournal.Sql];

    // For specs that read or damage the log with SQL.
    public static readonly TheoryData<string> SqlJournals = [SpecJournal.Sqlite, SpecJournal.Sql];

    // Specs with this data must pass with both protocols. All others use the one in the environment variable PAXOS_PROTOCOL.
    public static readonly TheoryData<string> Protocols = ["paxos.protocol = paxos", "paxos.protocol = raft"];

    /// <summary>All nodes are down.</summary>
    public static SimulatedCluster Create(string settings = "", int nodes = 3, PaxosSetup? setup = null) =>
        SimulatedCluster.Create(nodes, $"{Common}\n{settings}", setup);

    /// <summary>All nodes are ready, know that all hear each other, and agree on the leader of each group.</summary>
    public static async Task<SimulatedCluster> StartAsync(string settings = "", int nodes = 3, PaxosSetup? setup = null)
    {
        var cluster = await SimulatedCluster.StartAsync(nodes, $"{Common}\n{settings}", setup);
        await Eventually.AgreeOnLeadersAsync([.. cluster.Names.Select(node => cluster[node])]);
        return cluster;
    }

    /// <summary>Forms the cluster with nodes that write the entries of these log rules, as an old release did.</summary>
    /// <param name="setup">The setup of the cluster.</param>
    public static async Task FormWithRulesAsync(this SimulatedCluster cluster, ulong rules, PaxosSetup? setup = null, string more = "")
    {
        foreach (var node in cluster.Names)
            await cluster.DeployAsync(node, (setup ?? PaxosSetup.Empty).WithRulesCap(rules), more);
        await cluster.ReadyAsync();
    }

    /// <summary>Stops all nodes, and starts them with today's log rules.</summary>
    public static async Task UpgradeAllAsync(this SimulatedCluster cluster, PaxosSetup? setup = null, string more = "")
    {
        foreach (var node in cluster.Up.ToList())
            await cluster.CrashAsync(node);
        foreach (var node in cluster.Names)
            await cluster.DeployAsync(node, setup ?? PaxosSetup.Empty, more);
    }

    public static string[] Others(this SimulatedCluster cluster, string node) => [.. cluster.Names.Where(other => other != node)];
}
