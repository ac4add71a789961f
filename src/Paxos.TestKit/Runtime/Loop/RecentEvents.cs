using Akka.Event;

namespace Paxos.TestKit.Runtime;

/// <summary>A message, or a note about a process.</summary>
/// <param name="To">Null: the event is a note.</param>
/// <param name="What">The message, or the text of the note.</param>
internal readonly record struct RunEvent(TimeSpan At, string From, string? To, object What, bool IsLost = false)
{
    /// <summary>Null: the event is not a line of a log.</summary>
    public LogEvent? Entry { get; init; }

    /// <summary>True if the message was lost although its link was up.</summary>
    public bool IsDropped { get; init; }
}

/// <summary>Keeps the last messages and notes of a run, for the report of a failure.</summary>
internal sealed class RecentEvents(VirtualLoop loop)
{
    private const int MaxLatest = 30;
    private const int MaxEarlierNotes = 30;
    private const int MaxEarlierLosses = 10;

    private readonly Queue<RunEvent> latest = new();
    private readonly Queue<(long Number, RunEvent Event)> notes = new();
    private readonly Queue<(long Number, RunEvent Event)> losses = new();
    private long earlier;

    /// <summary>Gets every event, or is null.</summary>
    public Action<RunEvent>? Observer { get; init; }

    /// <summary>The most recent events. None between them is left out.</summary>
    public IReadOnlyList<RunEvent> Latest => [.. latest];

    /// <summary>Log lines, faults and lost messages from before <see cref="Latest"/>. They often explain a failure.</summary>
    public IReadOnlyList<RunEvent> Earlier => [.. notes.Concat(losses).OrderBy(each => each.Number).Select(each => each.Event)];

    public void OnMessage(string from, string to, object message, bool isLost, bool isDropped = false) =>
        Add(new RunEvent(loop.Now, from, to, message, isLost) { IsDropped = isDropped });

    public void OnLogged(string process, LogEvent entry)
    {
        var text = entry.Cause is { } cause
            ? $"{entry.LogSource}: {entry.Message} {cause.GetType().Name}: {cause.Message}"
            : $"{entry.Message}";
        Add(new RunEvent(loop.Now, process, null, text) { Entry = entry });
    }

    public void Note(string process, string text) => Add(new RunEvent(loop.Now, process, null, text));

    private void Add(RunEvent next)
    {
        if (latest.Count == MaxLatest)
            Retire(latest.Dequeue());
        latest.Enqueue(next);
        Observer?.Invoke(next);
    }

    private void Retire(RunEvent old)
    {
        if (old is { To: not null, IsLost: false })
            return;
        var (kept, max) = old.IsLost ? (losses, MaxEarlierLosses) : (notes, MaxEarlierNotes);
        if (kept.Count == max)
            kept.Dequeue();
        kept.Enqueue((++earlier, old));
    }
}
