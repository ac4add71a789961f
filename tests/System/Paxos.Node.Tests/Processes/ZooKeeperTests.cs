namespace Paxos.Node.Tests.Processes;

/// <summary>A node with <c>--zookeeper</c>.</summary>
[Collection(OneClusterAtATime.Name)]
[Trait("Tier", "ci")]
public sealed class ZooKeeperTests : IDisposable
{
    private static readonly HttpClient Http = new() { Timeout = TimeSpan.FromSeconds(20) };

    private readonly TemporaryDirectory data = new();
    private readonly int[] ports = FreePorts.Take(3);

    public void Dispose() => data.Dispose();

    [Fact]
    public async Task The_status_and_the_metrics_of_a_node_tell_of_ZooKeeper_s_clients()
    {
        await using var node = Start($"127.0.0.1:{ports[2]}");
        await node.WaitForLineAsync("ZooKeeper's clients are served.");

        var status = await CommandLineRun.Of("status", "--endpoints", $"http://127.0.0.1:{ports[1]}");
        Assert.Contains("NODE  ZOOKEEPER        CLIENTS  WATCHES  SESSIONS  ZNODES", status.Output);
        Assert.Matches($@"a     127\.0\.0\.1:{ports[2]}  0        0        0         4", status.Output);

        var metrics = await Http.GetStringAsync($"http://127.0.0.1:{ports[1]}/metrics");
        var documented = (await File.ReadAllLinesAsync(Path.Combine(Repository.Root, "docs", "guide", "zookeeper.md")))
            .Where(line => line.StartsWith("| `paxos_zookeeper", StringComparison.Ordinal))
            .Select(line => line.Split('`')[1])
            .ToList();
        Assert.NotEmpty(documented);
        Assert.Equal(documented.Order(), metrics.Split('\n')
            .Where(line => line.StartsWith("# TYPE paxos_zookeeper", StringComparison.Ordinal))
            .Select(line => line.Split(' ')[2])
            .Order());
    }

    [Fact]
    public async Task A_node_that_cannot_listen_for_ZooKeeper_s_clients_says_so_and_ends()
    {
        using var taken = FreePorts.Listen();
        await using var node = Start($"127.0.0.1:{taken.Port}");
        Assert.Equal(2, await node.ExitAsync());
        Assert.Contains($"(paxos.zookeeper.address or secure-address) is '127.0.0.1:{taken.Port}', but the node cannot listen on it", node.Printed);
        Assert.DoesNotContain("   at ", node.Printed);
    }

    [Fact]
    public void The_ports_of_a_local_cluster_are_checked_before_it_starts()
    {
        using var taken = FreePorts.Listen();
        Assert.Contains("--zookeeper", Refusal(taken.Port));
        Assert.Contains("--zookeeper", Refusal(65535));
        Assert.Contains("--zookeeper", Refusal(0));

        string Refusal(int port) =>
            Assert.Throws<UsageException>(() => Node.Cli.LocalPlan.Make(2, data.Path, UpTests.ConsecutivePorts(), port).CheckPorts())
                .Message;
    }

    private NodeProcess Start(string zooKeeper) => new(
        "node", "--id", "a", "--data", data.Path, "--members", $"a=127.0.0.1:{ports[0]}", "--http", $"127.0.0.1:{ports[1]}",
        "--zookeeper", zooKeeper, "--bootstrap");
}
