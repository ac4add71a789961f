using System.Diagnostics;

namespace Paxos.Node.Tests.Processes;

[Collection(OneClusterAtATime.Name)]
[Trait("Tier", "ci")]
public sealed class StandardOutputTests
{
    [Fact]
    public Task A_local_cluster_whose_standard_output_is_on_a_full_disk_starts_serves_and_ends()
    {
        var port = UpTests.ConsecutivePorts();
        return StartsServesAndEndsAsync(port, data => ["up", "--data", data, "--http-port", $"{port}"]);
    }

    [Fact]
    public Task A_node_whose_standard_output_is_on_a_full_disk_starts_serves_and_ends()
    {
        var ports = FreePorts.Take(2);
        return StartsServesAndEndsAsync(ports[1], data =>
            ["node", "--id", "a", "--data", data, "--members", $"a=127.0.0.1:{ports[0]}", "--http", $"127.0.0.1:{ports[1]}", "--bootstrap"]);
    }

    [Fact]
    public async Task A_node_whose_standard_output_is_blocked_starts_serves_and_ends_in_order()
    {
        var ports = FreePorts.Take(2);
        using var data = new TemporaryDirectory();
        var pipe = data["output"];
        // A write to a full pipe blocks, like a write to a terminal after Ctrl-S. The shell keeps the pipe open during the test.
        var fill = $"mkfifo {pipe} && exec 3<>{pipe} && ! dd if=/dev/zero of={pipe} oflag=nonblock 2>/dev/null && echo full && cat";
        using var holder = Process.Start(new ProcessStartInfo("sh", ["-c", fill]) { RedirectStandardInput = true, RedirectStandardOutput = true })!;
        Assert.Equal("full", await holder.StandardOutput.ReadLineAsync());
        // No timeout may end the node.
        var settings = data["node.conf"];
        await File.WriteAllTextAsync(settings, "paxos.stop-within = 1h\nakka.coordinated-shutdown.phases.actor-system-terminate.timeout = 1h");
        string[] arguments =
        [
            "node", "--id", "a", "--data", data["a"], "--members", $"a=127.0.0.1:{ports[0]}",
            "--http", $"127.0.0.1:{ports[1]}", "--bootstrap", "--config", settings,
        ];

        await using (var node = new NodeProcess(NodeProcess.Built, arguments, pipe))
        {
            await ProcessCluster.RunAsync($"http://127.0.0.1:{ports[1]}", "set", "color", "blue");
            Assert.Equal(0, await node.SignalAsync("TERM"));
        }
        holder.StandardInput.Close();
    }

    [Fact]
    public async Task A_command_whose_standard_output_is_on_a_full_disk_says_so()
    {
        await using var command = new NodeProcess(NodeProcess.Built, ["scenario"], "/dev/full");

        Assert.Equal(ExitCode.Unknown, await command.ExitAsync());
        Assert.Equal("paxos scenario: No space left on device", command.Printed);
    }

    private static async Task StartsServesAndEndsAsync(int httpPort, Func<string, string[]> arguments)
    {
        using var data = new TemporaryDirectory();
        await using (var process = new NodeProcess(NodeProcess.Built, arguments(data.Path), "/dev/full"))
        {
            await ProcessCluster.RunAsync($"http://127.0.0.1:{httpPort}", "set", "color", "blue");

            Assert.Equal(0, await process.SignalAsync("TERM"));
            Assert.Empty(process.Printed);
        }
    }
}
