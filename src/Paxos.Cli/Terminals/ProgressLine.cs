using System.Globalization;

namespace Paxos.Cli.Terminals;

/// <summary>Shows in the last line of a terminal what a slow command is doing. The line gives way to all other output.</summary>
internal sealed class ProgressLine(Surroundings process) : IDisposable
{
    // A line that wraps could not be overwritten.
    private const int MaxWidth = 79;

    private static readonly TimeSpan Delay = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);

    private readonly Lock gate = new();
    private readonly long began = process.Time.GetTimestamp();
    private ITimer? timer;
    private Func<FormattableString>? describe;
    private int width;

    public bool IsVisible => process.IsErrorTerminal;

    /// <param name="text">Called on another thread, a few times a second. Null: show nothing.</param>
    public void Show(Func<FormattableString>? text)
    {
        if (!IsVisible)
            return;
        lock (gate)
        {
            describe = text;
            timer ??= process.Time.CreateTimer(_ => Draw(), null, Delay, Interval);
            if (text is null)
                Clear();
        }
    }

    public void Show(string text) => Show(() => $"{text}");

    /// <summary>Removes the line while other text is written.</summary>
    public void Write(Action write)
    {
        // Without a line, a blocked output must not block the other one.
        if (timer is null)
        {
            write();
            return;
        }
        lock (gate)
        {
            Clear();
            write();
        }
    }

    public void Dispose()
    {
        if (timer is null)
            return;
        Show((Func<FormattableString>?)null);
        timer.Dispose();
    }

    private void Draw()
    {
        // The output may be blocked, for example by a pager.
        if (!gate.TryEnter())
            return;
        try
        {
            if (describe is null)
                return;
            var seconds = (long)process.Time.GetElapsedTime(began).TotalSeconds;
            var line = Printable.Line($"[{seconds} s] {describe().ToString(CultureInfo.InvariantCulture)}");
            line = line[..Math.Min(line.Length, MaxWidth)];
            Put($"\r{line.PadRight(width)}");
            width = Math.Max(width, line.Length);
        }
        finally
        {
            gate.Exit();
        }
    }

    private void Clear()
    {
        if (width > 0)
            Put($"\r{new string(' ', width)}\r");
        width = 0;
    }

    private void Put(string text)
    {
        try
        {
            process.Error.Write(text);
        }
        catch (IOException)
        {
            // The command goes on without its terminal.
        }
    }
}
