using System.Diagnostics;
using Paxos.Node.Hosting;

namespace Paxos.Node.Cli;

/// <summary>A node of <c>paxos up</c>, in a process of its own.</summary>
internal sealed class ChildNode : IDisposable
{
    private const int LinesKept = 20;

    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(10);

    private readonly Process process;
    private readonly Queue<string> lastLines = new();

    private ChildNode(LocalNode node, Process process, TextWriter output)
    {
        Node = node;
        this.process = process;
        Exited = PrintUntilExitAsync(output);
    }

    public LocalNode Node { get; }

    /// <summary>Completes when the process has ended and all its output is printed.</summary>
    public Task<int> Exited { get; }

    public IReadOnlyList<string> LastLines
    {
        get
        {
            lock (lastLines)
                return [.. lastLines];
        }
    }

    public static ChildNode Start(LocalPlan plan, LocalNode node, TextWriter output)
    {
        var start = new ProcessStartInfo(Launcher.Program, [.. Launcher.FirstArguments, .. plan.Arguments(node)])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        foreach (var name in plan.HiddenVariables)
            start.Environment.Remove(name);
        start.Environment[ParentWatch.Variable] = "1";
        return new ChildNode(node, Process.Start(start)!, output);
    }

    /// <summary>Stops the node, or kills it if that takes too long.</summary>
    public async Task EndAsync()
    {
        process.StandardInput.Close();
        try
        {
            await Exited.WaitAsync(Grace);
        }
        catch (TimeoutException)
        {
            process.Kill();
            await Exited;
        }
    }

    public void Dispose() => process.Dispose();

    private async Task<int> PrintUntilExitAsync(TextWriter output)
    {
        await foreach (var line in process.ReadAllLinesAsync())
            Print(output, line.Content);
        await process.WaitForExitAsync();
        return process.ExitCode;
    }

    private void Print(TextWriter output, string line)
    {
        lock (lastLines)
        {
            if (lastLines.Count == LinesKept)
                lastLines.Dequeue();
            lastLines.Enqueue(line);
        }
        output.WriteLine($"{Node.Id} | {line}");
    }
}
