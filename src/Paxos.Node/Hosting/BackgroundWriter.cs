using System.Collections.Concurrent;
using System.Text;

namespace Paxos.Node.Hosting;

/// <summary>
/// Writes lines to an output that may fail or block, such as a full disk or a terminal held with Ctrl-S. Callers never wait. Failed writes
/// are retried, and the oldest lines are dropped if too many wait.
/// </summary>
internal sealed class BackgroundWriter : TextWriter
{
    public const int MaxWaitingLines = 1_000;
    public const int MaxWaitingBytes = 4 * 1024 * 1024;

    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(1);

    private readonly TextWriter target;
    private readonly Func<string, string> format;
    private readonly Thread thread;
    private readonly BlockingCollection<string> lines = new(MaxWaitingLines);
    private int dropped;
    private long waitingBytes;

    /// <param name="format">Formats the lines of the writer itself.</param>
    public BackgroundWriter(TextWriter target, Func<string, string>? format = null)
    {
        this.target = target;
        this.format = format ?? (line => line);
        thread = new Thread(WriteAll) { IsBackground = true, Name = "paxos-output" };
        thread.Start();
    }

    public override Encoding Encoding => target.Encoding;

    public override void WriteLine() => WriteLine("");

    public override void WriteLine(string? value)
    {
        lock (lines)
        {
            if (lines.IsAddingCompleted)
                return;
            var line = value ?? "";
            Interlocked.Add(ref waitingBytes, SizeOf(line));
            while (Interlocked.Read(ref waitingBytes) > MaxWaitingBytes && lines.Count > 0)
                DropOldest();
            while (!lines.TryAdd(line))
                DropOldest();
        }
    }

    public override Task WriteLineAsync(string? value)
    {
        WriteLine(value);
        return Task.CompletedTask;
    }

    public override void Write(char value) => throw new NotSupportedException();

    /// <summary>Writes the waiting lines first, unless the output fails or blocks.</summary>
    protected override void Dispose(bool disposing)
    {
        lock (lines)
            lines.CompleteAdding();
        thread.Join(CloseTimeout);
        base.Dispose(disposing);
    }

    private static long SizeOf(string line) => (long)line.Length * sizeof(char);

    private void DropOldest()
    {
        if (!lines.TryTake(out var oldest))
            return;
        Interlocked.Add(ref waitingBytes, -SizeOf(oldest));
        Interlocked.Increment(ref dropped);
    }

    private void WriteAll()
    {
        foreach (var line in lines.GetConsumingEnumerable())
        {
            Interlocked.Add(ref waitingBytes, -SizeOf(line));
            if (Interlocked.Exchange(ref dropped, 0) is > 0 and var missing)
                Print(format($"({missing} lines are missing here: the output failed or was blocked)"));
            Print(line);
        }
    }

    private void Print(string line)
    {
        // A failed write may have left the first part of the line.
        for (var text = line; !TryPrint(text) && !lines.IsAddingCompleted; text = Environment.NewLine + line)
            Thread.Sleep(RetryInterval);
    }

    private bool TryPrint(string text)
    {
        try
        {
            target.WriteLine(text);
            return true;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            // .NET reports some system errors as these, for example if a file has reached its maximum size.
            return false;
        }
    }
}
