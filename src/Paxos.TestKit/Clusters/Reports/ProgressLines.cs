using System.Diagnostics;
using System.Text;

namespace Paxos.TestKit.Clusters;

/// <summary>Says at intervals of real time what a spec is doing. It works outside of the simulation, so it cannot change a run.</summary>
/// <param name="test">The name of the test method. Null: it is unknown.</param>
internal sealed class ProgressLines(VirtualTimeOptions options, string? test)
{
    private readonly Stopwatch watch = Stopwatch.StartNew();
    private TimeSpan due = options.ProgressInterval;

    /// <summary>Waits for a run, and writes the lines that become due meanwhile.</summary>
    public async Task FollowAsync(Task run, int seed, string activity)
    {
        while (!run.IsCompleted)
        {
            if (due - watch.Elapsed is { Ticks: > 0 } left)
            {
                await run.WaitAsync(left).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                continue;
            }
            due = watch.Elapsed + options.ProgressInterval;
            Write($"{test ?? "The spec"}: seed {seed} {activity}, after {(long)watch.Elapsed.TotalSeconds} s of real time.");
        }
        await run.ConfigureAwait(false);
    }

    private void Write(string line)
    {
        options.Output?.Invoke(line);
        if (!options.PrintsProgress)
            return;
        Console.Error.WriteLine(line);
        // xUnit shows a test's output only after the test, and 'dotnet test' hides the standard error by default.
        if (Console.IsErrorRedirected)
            WriteToTerminal(line);
    }

    private static void WriteToTerminal(string line)
    {
        try
        {
            var path = OperatingSystem.IsWindows() ? @"\\.\CONOUT$" : "/dev/tty";
            using var terminal = new FileStream(path, FileMode.Open, FileAccess.Write, FileShare.ReadWrite);
            terminal.Write(Encoding.UTF8.GetBytes(line + Environment.NewLine));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or NotSupportedException)
        {
            // A build server has no terminal.
        }
    }
}
