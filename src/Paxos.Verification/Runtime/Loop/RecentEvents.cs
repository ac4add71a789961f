namespace Paxos.TestKit.Runtime;

/// <summary>A message, or a note about a process.</summary>
/// <param name="To">Null: the event is a note.</param>
/// <param name="What">The message, or the text of the note.</param>
internal readonly record struct RunEvent(TimeSpan At, string From, string? To, object What, bool IsLost = false);

/// <summary>Keeps the last messages and notes of a run, for the report of a failure.</summary>
internal sealed class RecentEvents(VirtualLoop loop)
{
    private const int MaxMessages = 30;
    private const int MaxNotes = 30;

    private readonly Queue<(long Number, RunEvent Event)> messages = new();
    private readonly Queue<(long Number, RunEvent Event)> notes = new();
    private long last;

    /// <summary>Gets every event, or is null.</summary>
    public Action<RunEvent>? Observer { get; init; }

    /// <summary>In the order of their times. Notes are rare, so they may reach further back than the messages.</summary>
    public IEnumerable<RunEvent> All => messages.Concat(notes).OrderBy(each => each.Number).Select(each => each.Event);

    public void OnMessage(string from, string to, object message, bool isLost) =>
        Add(messages, MaxMessages, new RunEvent(loop.Now, from, to, message, isLost));

    public void Note(string process, string text) => Add(notes, MaxNotes, new RunEvent(loop.Now, process, null, text));

    private void Add(Queue<(long Number, RunEvent Event)> events, int max, RunEvent next)
    {
        if (events.Count == max)
            events.Dequeue();
        events.Enqueue((++last, next));
        Observer?.Invoke(next);
    }
}
