using Akka.Actor;
using Paxos.Actors.Limits;
using Paxos.Actors.Settings;
using Paxos.Protocol.Log;
using Paxos.Remoting;

namespace Paxos.Actors.Log;

internal sealed record Watch(Watcher Watcher) : INoSerializationVerificationNeeded;

internal sealed record BeginWatch(Watcher Watcher) : INoSerializationVerificationNeeded;

/// <summary>Answers <see cref="BeginWatch"/>. All later notifications of the learner are newer than the index.</summary>
internal sealed record AddWatcher(Watcher Watcher, ulong Index, Action Begin) : INoSerializationVerificationNeeded;

internal sealed record Changes(IReadOnlyList<Notified> Items) : INoSerializationVerificationNeeded;

/// <summary>The learner starts after this index, and sends no notifications for earlier commands.</summary>
/// <param name="Items">All notifications after <paramref name="WholeAfter"/>, up to the index. They come from a snapshot.</param>
internal sealed record WatchesBegin(ulong Index, ulong WholeAfter, IReadOnlyList<Notified> Items) : INoSerializationVerificationNeeded;

internal sealed record AskProgress : INoSerializationVerificationNeeded
{
    public static readonly AskProgress Instance = new();
}

internal sealed record ProgressHere(ulong Index) : INoSerializationVerificationNeeded;

/// <summary>Passes the learner's notifications to the watchers, and keeps the latest ones for new watches.</summary>
/// <param name="maxBytes">This group's share of the memory for the history.</param>
/// <param name="memory">Limits the bytes that wait for all watchers of the node. Null: there is no such limit.</param>
internal sealed class WatchesActor(LogSection settings, long maxBytes, SharedBuffer? memory) : UntypedActor, IWithTimers
{
    // The objects of a notification in the history.
    private const int ItemBytes = 128;

    private static readonly TimeSpan AskAgainAfter = TimeSpan.FromMilliseconds(200);

    private readonly Watchers watchers = new();
    private readonly WatchPins pins = new(memory);

    private readonly HashSet<Watcher> waiting = [];
    private readonly Queue<Notified> history = new();
    private long historyBytes;

    // The history has all notifications after "wholeAfter". The watchers have all notifications up to "through".
    private ulong wholeAfter;
    private ulong through;

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PostStop()
    {
        watchers.End();
        pins.Close();
        foreach (var watcher in waiting)
            watcher.End();
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case WatchesBegin begin:
                OnBegin(begin.Index);
                break;
            case Changes changes:
                OnChanges(changes.Items);
                break;
            case LearnerPace.Handled handled:
                handled.Release();
                break;
            case Watch watch:
                OnWatch(watch.Watcher);
                break;
            case AddWatcher add:
                OnAnswer(add);
                break;
            case AskAgain again:
                Ask(again.Watcher);
                break;
            case AskProgress when watchers.Count == 0:
                pins.Trim();
                Timers.Cancel(AskProgress.Instance);
                break;
            case AskProgress:
                pins.Trim();
                Context.Parent.Tell(message);
                break;
            // A restarted learner first applies commands whose notifications the watchers already have.
            case ProgressHere progress when progress.Index >= through:
                watchers.TellAll(watcher => watcher.Progress(progress.Index));
                break;
        }
    }

    private void OnBegin(ulong index)
    {
        // Requests to the previous learner may be lost.
        foreach (var watcher in waiting.ToArray())
            Ask(watcher);
        // After a restart, the learner repeats notifications, and OnChanges skips them.
        if (index <= through && through > 0)
            return;
        // The notifications of skipped commands are lost, so all watches must begin again.
        watchers.End();
        history.Clear();
        historyBytes = 0;
        wholeAfter = through = index;
    }

    private void OnChanges(IReadOnlyList<Notified> items)
    {
        // All notifications of one index arrive in the same message.
        var before = through;
        foreach (var item in items)
        {
            if (item.Index <= before)
                continue;
            through = item.Index;
            history.Enqueue(item);
            historyBytes += SizeOf(item);
            pins.OnChange(ItemBytes + SizeOf(item));
            if (watchers.Count > 0)
                watchers.Offer(item);
        }
        pins.Trim();
        while (history.Count > settings.WatchHistoryEvents
            || historyBytes > settings.WatchHistoryBytes
            || historyBytes + ((long)history.Count * ItemBytes) > maxBytes)
        {
            var oldest = history.Dequeue();
            historyBytes -= SizeOf(oldest);
            wholeAfter = oldest.Index;
        }
    }

    public static long SizeOf(Notified notified) =>
        notified.Set?.SizeBytes ?? (notified.Topic.Length * sizeof(char)) + notified.Notification.Bytes.Length;

    private void OnWatch(Watcher watcher)
    {
        watcher.Pins = pins;
        if (watcher.After is not { } after || after < wholeAfter)
        {
            if (watcher.NotBefore is null)
                watcher.End();
            else
                waiting.Add(watcher);
            Ask(watcher);
            return;
        }
        foreach (var item in history)
        {
            if (item.Index > after && !watcher.Offer(item))
            {
                watcher.End();
                return;
            }
        }
        Add(watcher);
    }

    private void Ask(Watcher watcher)
    {
        if (watcher.IsClosed)
            waiting.Remove(watcher);
        if (waiting.Contains(watcher))
            Context.Parent.Tell(new BeginWatch(watcher));
    }

    private void OnAnswer(AddWatcher add)
    {
        if (!waiting.Contains(add.Watcher))
            return;
        // A restarted learner has not caught up with the watchers yet, or the caller has seen a newer state at another node.
        if (add.Index < through || add.Index < add.Watcher.NotBefore)
        {
            Timers.StartSingleTimer(add.Watcher, new AskAgain(add.Watcher), AskAgainAfter);
            return;
        }
        waiting.Remove(add.Watcher);
        add.Begin();
        Add(add.Watcher);
    }

    private void Add(Watcher watcher)
    {
        watchers.Add(watcher);
        if (!Timers.IsTimerActive(AskProgress.Instance))
            Timers.StartPeriodicTimer(AskProgress.Instance, AskProgress.Instance, settings.WatchProgress);
    }

    private sealed record AskAgain(Watcher Watcher) : INoSerializationVerificationNeeded;

    public static Props Props(LogSection settings, long maxBytes = long.MaxValue, SharedBuffer? memory = null) =>
        LocalProps.Create(() => new WatchesActor(settings, maxBytes, memory));
}
