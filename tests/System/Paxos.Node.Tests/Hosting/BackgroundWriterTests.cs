using System.Collections.Concurrent;
using System.Text;
using Paxos.Node.Hosting;
using Paxos.Node.Tests.Processes;

namespace Paxos.Node.Tests.Hosting;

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
    public async Task While_the_output_blocks_long_lines_are_dropped_sooner()
    {
        using var disk = new Disk();
        await using var writer = new BackgroundWriter(disk);
        disk.Held.Reset();
        writer.WriteLine("held");
        await Eventually.HoldsAsync(() => Task.FromResult(disk.IsWriting), () => "nothing was written");

        var half = new string('x', BackgroundWriter.MaxWaitingBytes / sizeof(char) / 2);
        for (var i = 0; i < 5; i++)
            writer.WriteLine(half);
        disk.Held.Set();

        await Eventually.HoldsAsync(() => Task.FromResult(disk.Lines.Count == 4), () => $"{disk.Lines.Count} lines");
        Assert.Contains("(3 lines are missing here", disk.Lines.ElementAt(1));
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
