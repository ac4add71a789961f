using System.Diagnostics;
using System.Threading.Channels;

namespace Paxos.Samples.Bank;

/// <summary>The process of one node of the bank. The trial reads its output, sends it commands, and can kill it.</summary>
internal sealed class NodeProcess : IDisposable
{
    private const string Mark = "bank: ";

    // Only ends a run that hangs, so it is long enough for a busy machine.
    private static readonly TimeSpan Bound = TimeSpan.FromMinutes(3);

    private readonly Process process;
    private readonly Channel<string> said = Channel.CreateUnbounded<string>();

    public NodeProcess(string id, int version, string directory, IEnumerable<int> ports)
    {
        Id = id;
        var self = Environment.ProcessPath!;
        string[] first = Path.GetFileNameWithoutExtension(self) == "dotnet" ? [typeof(NodeProcess).Assembly.Location] : [];
        string[] arguments = [.. first, "node", id, $"{version}", directory, .. ports.Select(port => $"{port}")];
        process = Process.Start(new ProcessStartInfo(self, arguments)
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        })!;
        process.OutputDataReceived += (_, line) => Hear(line.Data);
        process.BeginOutputReadLine();
    }

    public string Id { get; }

    /// <summary>Kills the process like kill -9, so it cannot finish any work.</summary>
    public void Kill()
    {
        process.Kill();
        process.WaitForExit();
    }

    /// <summary>Waits for the next line with this beginning, and returns the rest of it.</summary>
    /// <exception cref="TimeoutException">The node has printed no such line within a minute.</exception>
    public async Task<string> WaitForAsync(string beginning)
    {
        using var late = new CancellationTokenSource(Bound);
        try
        {
            await foreach (var line in said.Reader.ReadAllAsync(late.Token))
            {
                if (line.StartsWith(beginning, StringComparison.Ordinal))
                    return line[beginning.Length..];
            }
        }
        catch (OperationCanceledException)
        {
            // Reported below.
        }
        throw new TimeoutException($"Node {Id} did not print a line that begins with '{beginning}'.");
    }

    /// <summary>Waits until the clients of the node have done this number of further transfers.</summary>
    public async Task DoneAsync(int transfers)
    {
        for (var i = 0; i < transfers; i++)
            await WaitForAsync("done ");
    }

    public void Order(string what) => process.StandardInput.WriteLine(what);

    public void Dispose()
    {
        if (!process.HasExited)
            Kill();
        process.Dispose();
    }

    private void Hear(string? line)
    {
        if (line is null)
            said.Writer.TryComplete();
        else if (line.StartsWith(Mark, StringComparison.Ordinal))
            said.Writer.TryWrite(line[Mark.Length..]);
        // A line of the node's log.
        else
            Console.Error.WriteLine($"{Id}: {line}");
    }
}
