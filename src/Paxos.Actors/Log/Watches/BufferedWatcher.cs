using System.Diagnostics.CodeAnalysis;
using Paxos.Actors.Limits;
using Paxos.Protocol;
using Paxos.Protocol.Log;

namespace Paxos.Actors.Log;

/// <summary>
/// A watcher with a buffer for the caller's thread. If the buffer is full, the watcher ends, and the caller begins a new one at
/// <see cref="ResumeAfter"/> when it has read the buffer.
/// </summary>
/// <remarks>Invariant: the buffer holds whole commands, and an empty buffer takes any command.</remarks>
/// <param name="buffer">The number of commands that may wait.</param>
/// <param name="memory">Limits the bytes that wait for all watchers of the node. Null: there is no such limit.</param>
internal abstract class BufferedWatcher<TEvent>(string topicOrPrefix, bool isPrefix, ulong? after, int buffer, SharedBuffer? memory)
    : Watcher(topicOrPrefix, isPrefix, after)
    where TEvent : class
{
    // The approximate size of an event without its value.
    private const int EventBytes = 128;

    // The buffer is full if the large commands in it exceed this size.
    private const long MaxSharedBytes = 16 * 1024 * 1024;

    private readonly Lock gate = new();
    private readonly SharedBuffer.Part? held = memory?.NewPart();
    private readonly TaskCompletionSource accepted = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Queue<Entry> entries = new();
    private TaskCompletionSource? arrival;
    private WatchPins? pins;
    private Action? onClosed;
    private bool isEnded;
    private long sharedBytes;
    private ulong? progress;

    // The number of commands that may wait in addition to the buffer, until it is empty.
    private int allowance;

    // Stands at the next event of the first entry.
    private IEnumerator<TEvent>? reading;

    /// <summary>Completes when the actor has got the watcher, or when the watcher has ended.</summary>
    public Task Accepted => accepted.Task;

    /// <summary>The index of the last event that the caller has taken.</summary>
    public ulong Seen { get; private set; }

    /// <summary>Where the next watcher begins. Null: with a reset.</summary>
    public ulong? ResumeAfter { get; private set; }

    /// <summary>Why the node has refused the watcher, or null.</summary>
    public Exception? Failure { get; private set; }

    /// <summary>True if the watcher has ended, and the caller has taken all its events.</summary>
    public bool IsDone
    {
        get
        {
            lock (gate)
                return isEnded && IsEmpty;
        }
    }

    private bool IsEmpty => entries.Count == 0 && progress is null;

    private bool IsFull => entries.Count - allowance >= buffer || held is { IsFull: true };

    /// <summary>Completes when there is an event, or when the watcher has ended.</summary>
    public Task WaitAsync()
    {
        lock (gate)
            return isEnded || !IsEmpty ? Task.CompletedTask : (arrival ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
    }

    public bool TryTake([MaybeNullWhen(false)] out TEvent next)
    {
        lock (gate)
        {
            var hasEntry = entries.TryPeek(out var first);
            if (progress is { } index && (!hasEntry || first.Index > index))
            {
                (next, Seen, progress) = (ToProgress(index), index, null);
                return true;
            }
            if (!hasEntry)
            {
                next = null;
                return false;
            }
            Seen = first.Index;
            if (first.Only is { } only)
            {
                next = ToEvent(only.Index, only.Topic, only.Notification, isLast: true);
            }
            else
            {
                if (reading is null)
                    (reading = first.Events!.GetEnumerator()).MoveNext();
                next = reading.Current;
                if (reading.MoveNext())
                    return true;
            }
            RemoveFirst();
            return true;
        }
    }

    /// <summary>Ends the watcher, and releases all its memory. Any thread may call it.</summary>
    public void Close()
    {
        Action? tell;
        lock (gate)
        {
            Discard();
            (tell, onClosed) = (onClosed, null);
        }
        tell?.Invoke();
    }

    public override bool Accept(WatchPins pins, Action onClosed)
    {
        lock (gate)
        {
            if (isEnded)
                return false;
            (this.pins, this.onClosed) = (pins, onClosed);
            accepted.TrySetResult();
            return true;
        }
    }

    public override bool Offer(Notified command)
    {
        lock (gate)
        {
            // A node that lags behind repeats commands that the caller has seen.
            if (isEnded || command.Index <= After)
                return !isEnded;
            if (IsFull || !TryAdd(command))
                Finish(resumeAfter: command.Index - 1);
            return !isEnded;
        }
    }

    public override void Progress(ulong index)
    {
        lock (gate)
        {
            if (isEnded || index < After)
                return;
            progress = index;
            Wake();
        }
    }

    public override void Pause(ulong through)
    {
        lock (gate)
            Finish(After < through ? through : After);
    }

    public override void End(Exception? reason = null)
    {
        lock (gate)
        {
            if (!isEnded)
                Failure = reason;
            Finish(reason is null ? null : After);
        }
    }

    public override void Drop(Pin pin)
    {
        lock (gate)
        {
            if (!pin.IsReleased)
                Discard();
        }
    }

    protected abstract TEvent ToEvent(ulong index, string topic, Value notification, bool isLast);

    protected abstract TEvent ToProgress(ulong index);

    /// <summary>Begins with a reset. The caller's thread enumerates its events, because copying them would block an actor.</summary>
    /// <param name="events">At least one.</param>
    /// <param name="rows">The number of events that keep an old state in memory.</param>
    protected void Begin(ulong index, IEnumerable<TEvent> events, int rows = 0, int valueBytes = 0)
    {
        lock (gate)
        {
            if (isEnded)
                return;
            // As many commands may wait as there are rows to read. Otherwise steady writes would reset a large prefix again and again.
            allowance = rows + 1;
            Add(new Entry(index, EventBytes + valueBytes) { Events = events, Pin = rows > 0 ? pins?.Add(this) : null });
        }
    }

    private bool TryAdd(Notified command)
    {
        if (command.Set is not { } set)
        {
            Add(new Entry(command.Index, EventBytes + command.Notification.Bytes.Length) { Only = command });
            return true;
        }
        var all = set.About(TopicOrPrefix, IsPrefix);
        // A few notifications are copied, so that they do not keep the others in memory.
        var first = all.Take(INotificationSet.MaxEager + 1).ToList();
        var entry = new Entry(command.Index, first.Sum(each => EventBytes + (long)each.Notification.Bytes.Length));
        if (first.Count <= INotificationSet.MaxEager)
            Add(entry with { Events = EventsOf(command.Index, first) });
        else if (sharedBytes <= MaxSharedBytes)
            Add(entry with { Events = EventsOf(command.Index, all), SharedBytes = set.SizeBytes, Pin = pins?.Add(this) });
        else
            return false;
        return true;
    }

    private IEnumerable<TEvent> EventsOf(ulong index, IEnumerable<(string Topic, Value Notification)> notifications)
    {
        using var each = notifications.GetEnumerator();
        for (var hasMore = each.MoveNext(); hasMore;)
        {
            var (topic, notification) = each.Current;
            hasMore = each.MoveNext();
            yield return ToEvent(index, topic, notification, isLast: !hasMore);
        }
    }

    private void Add(Entry entry)
    {
        entries.Enqueue(entry);
        held?.Add(entry.Bytes);
        (After, sharedBytes) = (entry.Index, sharedBytes + entry.SharedBytes);
        Wake();
    }

    private void RemoveFirst()
    {
        var entry = entries.Dequeue();
        held?.Add(-entry.Bytes);
        entry.Pin?.Release();
        (reading, sharedBytes) = (null, sharedBytes - entry.SharedBytes);
        if (entries.Count == 0)
            allowance = 0;
    }

    private void Discard()
    {
        Finish(resumeAfter: null);
        (ResumeAfter, progress) = (null, null);
        while (entries.Count > 0)
            RemoveFirst();
    }

    private void Finish(ulong? resumeAfter)
    {
        if (isEnded)
            return;
        (isEnded, ResumeAfter) = (true, resumeAfter);
        accepted.TrySetResult();
        Wake();
    }

    private void Wake()
    {
        arrival?.SetResult();
        arrival = null;
    }

    /// <summary>A reset, or the watched notifications of one command.</summary>
    /// <param name="Bytes">What it counts for this watcher.</param>
    private readonly record struct Entry(ulong Index, long Bytes)
    {
        /// <summary>The only notification of its command. Null: there are <see cref="Events"/>.</summary>
        public Notified? Only { get; init; }

        public IEnumerable<TEvent>? Events { get; init; }

        /// <summary>The size of a large command, which all its watchers share.</summary>
        public long SharedBytes { get; init; }

        public Pin? Pin { get; init; }
    }
}
