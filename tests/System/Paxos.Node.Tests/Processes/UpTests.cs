using System.Diagnostics;

namespace Paxos.Node.Tests.Processes;

[Collection(OneClusterAtATime.Name)]
[Trait("Tier", "ci")]
public sealed class UpTests : IDisposable
{
    private readonly TemporaryDirectory data = new();
    private readonly int httpPort = ConsecutivePorts();

    public void Dispose() => data.Dispose();

    private string Endpoints => $"http://127.0.0.1:{httpPort},http://127.0.0.1:{httpPort + 1},http://127.0.0.1:{httpPort + 2}";

    [Fact]
    public async Task Up_starts_three_nodes_that_serve_tells_of_a_death_and_leaves_none_behind()
    {
        await using var up = new NodeProcess("up", "--data", data.Path, "--http-port", $"{httpPort}");
        await up.WaitForLineAsync("3 nodes are ready:");
        var nodes = ChildrenOf(up.Id);
        Assert.Equal(3, nodes.Count);

        Assert.Equal("blue", await ProcessCluster.RunAsync(Endpoints, "decide", "color", "blue"));
        Assert.Contains("\"mine\": false", await ProcessCluster.RunAsync(Endpoints, "decide", "color", "red", "--json"));
        var bench = await CommandLineRun.Of("bench", "--op", "decide", "--total", "20", "--endpoints", Endpoints);
        Assert.Equal(0, bench.ExitCode);
        Assert.Matches(@"^decide clients=1 size=256: \d+ op/s  p50 \d+\.\d+  p99 \d+\.\d+  max \d+\.\d+   \(ms\)", bench.Output);

        nodes[0].Kill();
        await up.WaitForLineAsync("ended with exit code 137. To start it again:");
        Assert.Equal(0, await up.SignalAsync("INT"));
        await AllEndAsync(nodes);
        Assert.Equal(["a", "b", "c"], Directory.GetDirectories(data.Path).Select(Path.GetFileName).Order());

        await using var again = new NodeProcess("up", "--data", data.Path, "--http-port", $"{httpPort}");
        await again.WaitForLineAsync("3 nodes are ready:");
        Assert.Equal("blue", await ProcessCluster.RunAsync(Endpoints, "decide", "color", "green"));
        var nodesAgain = ChildrenOf(again.Id);
        Assert.Equal(3, nodesAgain.Count);

        // Also if 'paxos up' is killed, no node is left behind.
        await again.KillAsync();
        await AllEndAsync(nodesAgain);
    }

    private static async Task AllEndAsync(List<Process> nodes)
    {
        foreach (var node in nodes)
        {
            await Eventually.HoldsAsync(() => Task.FromResult(StateOf(node.Id) is null or 'Z'), () => $"process {node.Id} has the state {StateOf(node.Id)}");
            node.Dispose();
        }
    }

    // Z: the process has ended, but its new parent has not collected it yet. Null: it is gone.
    private static char? StateOf(int process)
    {
        try
        {
            var stat = File.ReadAllText($"/proc/{process}/stat");
            return stat[stat.LastIndexOf(')') + 2];
        }
        catch (IOException)
        {
            return null;
        }
    }

    private static List<Process> ChildrenOf(int parent) =>
    [
        .. Directory.GetDirectories($"/proc/{parent}/task")
            .SelectMany(thread => File.ReadAllLines(Path.Combine(thread, "children")))
            .SelectMany(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries))
            .Select(id => Process.GetProcessById(int.Parse(id, System.Globalization.CultureInfo.InvariantCulture))),
    ];

    // The ports that 'paxos up' derives from them are free too.
    internal static int ConsecutivePorts()
    {
        while (true)
        {
            var ports = FreePorts.Take(3);
            var port = ports[0];
            if (ports[2] != port + 2)
                continue;
            try
            {
                Node.Cli.LocalPlan.Make(3, "unused", port).CheckPorts();
                return port;
            }
            catch (UsageException)
            {
            }
        }
    }
}
