using System.Diagnostics;
using Xunit.Abstractions;

namespace Paxos.Node.Tests.Processes;

/// <summary>All nodes have the same command line. Variables stand in for what differs between machines.</summary>
[Collection(OneClusterAtATime.Name)]
public sealed class HealingTests(ITestOutputHelper output) : IAsyncLifetime
{
    private readonly ProcessCluster cluster = new();

    // There are few addresses, so a node soon gets one that another node has had.
    private readonly Queue<string> free = new(FreePorts.Take(5).Select(port => $"127.0.0.1:{port}"));
    private readonly Dictionary<string, string> addresses = [];
    private readonly Dictionary<string, string> programs = [];

    private string Settings => cluster.DataOf("node.conf");

    // Discovery spells the addresses differently than the nodes do.
    public Task InitializeAsync() => File.WriteAllTextAsync(Settings, $$"""
        paxos.protocol = {{Environment.GetEnvironmentVariable("PAXOS_PROTOCOL") ?? "paxos"}}
        paxos.cluster = healing
        paxos.found-after = 2s
        paxos.healing { replace-after = 2s, stable-after = 1s }
        paxos.discovery { method = config, service-name = nodes }
        akka.discovery.config.services.nodes.endpoints = ["{{string.Join("\", \"", free).Replace("127.0.0.1", "localhost")}}"]
        """);

    public Task DisposeAsync() => cluster.DisposeAsync();

    [UnixFact]
    [Trait("Tier", "ci")]
    public async Task Nodes_heal_by_themselves_but_a_twin_and_a_wiped_majority_wait()
    {
        await WipeInTurnAsync(rounds: 1);
        Assert.Contains($"The empty node c at {addresses["c"]} replaces", await ProcessCluster.RunAsync(cluster.Endpoint("a"), "healing"));

        // On a busy machine, c could be silent for long enough to be replaced.
        await File.AppendAllTextAsync(Settings, "\npaxos.healing.replace-after = 1h");
        await StopAsync("a", "b", "c");
        foreach (var node in cluster.Ids)
            Start(node);
        await cluster.ReadyAsync(cluster.Ids);
        Start("d", id: "c");
        await StatusSaysAsync("d", "have the same id c");
        await StatusSaysAsync("a", "has the id of member c, which still answers");
        await StopAsync("d");

        await StopAsync("a", "b", "c");
        StartEmpty("a");
        StartEmpty("b");
        await StatusSaysAsync("a", "a new cluster needs every founder. Waiting for c");
        Start("c");
        foreach (var node in cluster.Ids)
            await StatusSaysAsync(node, "run 'paxos recover'");
    }

    [UnixFact]
    [Trait("Tier", "nightly")]
    public async Task Old_and_new_nodes_heal_in_one_cluster_and_a_late_volume_joins_again()
    {
        programs["a"] = programs["b"] = await LastRelease.ProgramAsync();
        foreach (var node in cluster.Ids)
            Start(node);
        await HealedAsync(losses: 0);
        await ProcessCluster.AnsweredAsync(() => cluster.DecideAsync("c", "color", "blue"));

        await StopAsync("c");
        Directory.Move(cluster.DataOf("c"), cluster.DataOf("volume"));
        Start("c");
        await HealedAsync(losses: 1);
        await StopAsync("c");
        Directory.Delete(cluster.DataOf("c"), recursive: true);
        Directory.Move(cluster.DataOf("volume"), cluster.DataOf("c"));
        Start("c");
        await HealedAsync(losses: 2);
        Assert.Single(Directory.GetDirectories(cluster.DataOf("c"), "replaced-*"));

        await StopAsync("a");
        StartEmpty("a");
        await HealedAsync(losses: 3);
        Assert.Equal("blue", (await ProcessCluster.AnsweredAsync(() => cluster.DecideAsync("a", "color", "red"))).Item2);
    }

    [UnixFact]
    [Trait("Tier", "nightly")]
    public Task Each_node_loses_its_disk_and_its_address_twenty_times() => WipeInTurnAsync(rounds: 20);

    private async Task WipeInTurnAsync(int rounds)
    {
        foreach (var node in cluster.Ids)
            Start(node);
        await cluster.ReadyAsync(cluster.Ids);
        await using var counters = new Counters(cluster, "healing");
        List<double> seconds = [];
        foreach (var node in Enumerable.Repeat(cluster.Ids, rounds).SelectMany(round => round))
        {
            await counters.MoreAnswersAsync(30);
            var lost = Stopwatch.StartNew();
            await StopAsync(node);
            StartEmpty(node);
            await cluster.ReadyAsync(node);
            await Eventually.HoldsAsync(async () => (await Task.WhenAll(cluster.Ids.Select(id => HasHealedAsync(id, seconds.Count + 1)))).All(has => has), () => cluster[node].Printed);
            seconds.Add(lost.Elapsed.TotalSeconds);
        }
        await counters.StopAsync();
        await counters.CheckAsync(cluster.Ids);
        seconds.Sort();
        output.WriteLine($"{seconds.Count} losses, {counters.Acknowledged} acknowledged writes. Three voters were back after {seconds[seconds.Count / 2]:F1} s (p50), "
            + $"and at most {seconds[^1]:F1} s. The longest time without a write was {counters.LongestPause.TotalSeconds:F1} s.");
    }

    private async Task HealedAsync(int losses)
    {
        await cluster.ReadyAsync(cluster.Ids);
        foreach (var node in cluster.Ids)
            await Eventually.HoldsAsync(() => HasHealedAsync(node, losses), () => cluster[node].Printed);
    }

    // Each loss takes exactly two changes: the replacement, and its vote.
    private async Task<bool> HasHealedAsync(string node, int losses)
    {
        var status = await cluster.StatusAsync(node);
        var members = status.GetProperty("groups")[0].GetProperty("configuration");
        return status.TryGetProperty("settled", out _) && members.GetProperty("voters").GetArrayLength() == 3 && members.GetProperty("epoch").GetInt32() == 1 + (2 * losses);
    }

    private void Start(string machine, string? id = null) => cluster.Start(machine, new NodeProcess(
        programs.GetValueOrDefault(machine, NodeProcess.Built),
        ["node", "--auto-join", "--heal", "--founders", "a,b,c", "--config", Settings],
        environment:
        [
            $"PAXOS__NODE={id ?? machine}", $"PAXOS__ADDRESS={addresses[machine] = free.Dequeue()}",
            $"PAXOS__HTTP_ADDRESS={cluster.Endpoint(machine)}", $"PAXOS__DATA_DIR={cluster.DataOf(machine)}",
        ]));

    private void StartEmpty(string machine)
    {
        Directory.Delete(cluster.DataOf(machine), recursive: true);
        Start(machine);
    }

    private async Task StopAsync(params string[] machines)
    {
        await cluster.KillAsync(machines);
        foreach (var machine in machines)
            free.Enqueue(addresses[machine]);
    }

    private Task StatusSaysAsync(string machine, string words)
    {
        var said = "";
        return Eventually.HoldsAsync(
            async () => (said = await ProcessCluster.RunAsync(cluster.Endpoint(machine), "status")).Contains(words, StringComparison.Ordinal),
            () => $"The status lacks '{words}':\n{said}\n{cluster[machine].Printed}");
    }
}
