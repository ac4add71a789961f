using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text;
using Paxos.Node.Hosting;
using Paxos.Node.Tests.Processes;

namespace Paxos.Node.Tests;

public sealed class BackgroundWriterTests
{
    [Fact]
    public async Task Lines_written_during_a_failure_appear_after_it()
    {
        using var disk = new Disk { IsFull = true };
        await using var writer = new BackgroundWriter(disk);
        writer.WriteLine("one");
        writer.WriteLine("two");
        await Eventually.HoldsAsync(() => Task.FromResult(disk.Failures > 0), () => "nothing was written");

        disk.IsFull = false;

        await Eventually.HoldsAsync(() => Task.FromResult(disk.Lines.Count == 2), () => string.Join('\n', disk.Lines));
        Assert.Equal([$"{Environment.NewLine}one", "two"], disk.Lines);
    }

    [Fact]
    public async Task While_the_output_blocks_callers_go_on_and_the_oldest_lines_are_dropped()
    {
        using var disk = new Disk();
        await using var writer = new BackgroundWriter(disk);
        disk.Held.Reset();
        writer.WriteLine("held");
        await Eventually.HoldsAsync(() => Task.FromResult(disk.IsWriting), () => "nothing was written");

        for (var i = 0; i < BackgroundWriter.MaxWaitingLines + 5; i++)
            writer.WriteLine($"{i}");
        disk.Held.Set();

        await Eventually.HoldsAsync(() => Task.FromResult(disk.Lines.Count == BackgroundWriter.MaxWaitingLines + 2), () => $"{disk.Lines.Count} lines");
        Assert.Equal("held", disk.Lines.First());
        Assert.Contains("(5 lines are missing here", disk.Lines.ElementAt(1));
        Assert.Equal($"{BackgroundWriter.MaxWaitingLines + 4}", disk.Lines.Last());
    }

    [Fact]
    public async Task An_output_that_stays_blocked_does_not_hold_up_the_end()
    {
        using var disk = new Disk();
        disk.Held.Reset();
        var writer = new BackgroundWriter(disk);
        writer.WriteLine("held");

        await writer.DisposeAsync();

        Assert.Empty(disk.Lines);
        disk.Held.Set();
    }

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
        var data = Directory.CreateTempSubdirectory("paxos-blocked-");
        var pipe = Path.Combine(data.FullName, "output");
        // A write to a full pipe blocks, like a write to a terminal after Ctrl-S. The shell keeps the pipe open during the test.
        var fill = $"mkfifo {pipe} && exec 3<>{pipe} && ! dd if=/dev/zero of={pipe} oflag=nonblock 2>/dev/null && echo full && cat";
        using var holder = Process.Start(new ProcessStartInfo("sh", ["-c", fill]) { RedirectStandardInput = true, RedirectStandardOutput = true })!;
        Assert.Equal("full", await holder.StandardOutput.ReadLineAsync());
        // No timeout may end the node.
        var settings = Path.Combine(data.FullName, "node.conf");
        await File.WriteAllTextAsync(settings, "paxos.stop-within = 1h\nakka.coordinated-shutdown.phases.actor-system-terminate.timeout = 1h");
        string[] arguments =
        [
            "node", "--id", "a", "--data", Path.Combine(data.FullName, "a"), "--members", $"a=127.0.0.1:{ports[0]}",
            "--http", $"127.0.0.1:{ports[1]}", "--bootstrap", "--config", settings,
        ];

        await using (var node = new NodeProcess(NodeProcess.Built, arguments, pipe))
        {
            await ProcessCluster.RunAsync($"http://127.0.0.1:{ports[1]}", "set", "color", "blue");
            Assert.Equal(0, await node.SignalAsync("TERM"));
        }
        holder.StandardInput.Close();
        data.Delete(recursive: true);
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
        var data = Directory.CreateTempSubdirectory("paxos-full-");
        await using (var process = new NodeProcess(NodeProcess.Built, arguments(data.FullName), "/dev/full"))
        {
            await ProcessCluster.RunAsync($"http://127.0.0.1:{httpPort}", "set", "color", "blue");

            Assert.Equal(0, await process.SignalAsync("TERM"));
            Assert.Empty(process.Printed);
        }
        data.Delete(recursive: true);
    }

    private sealed class Disk : TextWriter
    {
        public ConcurrentQueue<string> Lines { get; } = new();

        public ManualResetEventSlim Held { get; } = new(true);

        public volatile bool IsFull;
        public volatile bool IsWriting;
        public volatile int Failures;

        public override Encoding Encoding => Encoding.UTF8;

        public override void WriteLine(string? value)
        {
            IsWriting = true;
            Held.Wait();
            if (IsFull)
            {
                Failures++;
                throw new IOException("No space left on device");
            }
            Lines.Enqueue(value!);
        }
    }
}
