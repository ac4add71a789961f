using Akka.Actor;
using Akka.Event;
using Paxos.Actors.Limits;
using Paxos.Actors.Settings;
using Paxos.Actors.State;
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

/// <summary>Passes the learner's notifications to the watchers, and keeps the latest ones for watchers that are behind.</summary>
internal sealed class WatchesActor : UntypedActor, IWithTimers
{
    // The most notifications by which an internal watch may lag without progress. It searches them when it resumes.
    private const int MaxInternalLag = 512;

    private static readonly TimeSpan AskAgainAfter = TimeSpan.FromMilliseconds(200);

    private readonly LogSection settings;
    private readonly ReplicaAudience audience;
    private readonly WatchHistory history;
    private readonly HistorySearch search;
    private readonly WatchPins pins;
    private readonly Watchers watchers = new();

    // They wait for the state of their reset.
    private readonly HashSet<Watcher> waiting = [];

    // The watchers have all notifications up to this index.
    private ulong through;

    /// <param name="memory">Limits the bytes that wait for all watchers of the node. Null: there is no such limit.</param>
    public WatchesActor(LogSection settings, HistoryLimits limits, ReplicaAudience audience, SharedBuffer? memory)
    {
        this.settings = settings;
        this.audience = audience;
        history = new WatchHistory(limits);
        search = new HistorySearch(history);
        pins = new WatchPins(memory);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PostStop()
    {
        watchers.Pause(through);
        pins.Close();
        foreach (var watcher in waiting)
            watcher.End();
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case WatchesBegin begin:
                OnBegin(begin);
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
            case Unwatch closed:
                waiting.Remove(closed.Watcher);
                watchers.Remove(closed.Watcher);
                pins.Trim(history.WholeAfter);
                break;
            case AddWatcher add:
                OnAnswer(add);
                break;
            case AskAgain again:
                Ask(again.Watcher);
                break;
            case AskProgress when watchers.Count == 0:
                Timers.Cancel(AskProgress.Instance);
                break;
            case AskProgress:
                pins.Trim(history.WholeAfter);
                Context.Parent.Tell(message);
                break;
            // A restarted learner first applies commands whose notifications the watchers already have.
            case ProgressHere progress when progress.Index >= through:
                OnProgress(progress.Index);
                break;
        }
        audience.HasWatchers = watchers.Count + waiting.Count > 0;
    }

    private void OnBegin(WatchesBegin begin)
    {
        // Requests to the previous learner may be lost.
        foreach (var watcher in waiting)
            Ask(watcher);
        // There is a gap before the learner's history, so each watch finds out whether it has missed something.
        if (begin.WholeAfter > through)
        {
            watchers.Pause(through);
            history.Reset(begin.WholeAfter, []);
        }
        OnChanges(begin.Items);
        through = Math.Max(through, begin.Index);
    }

    // All notifications of one index arrive in the same message. A restarted learner repeats some.
    private void OnChanges(IReadOnlyList<Notified> items)
    {
        var position = history.Count;
        for (var i = 0; i < items.Count; i++)
        {
            if (items[i].Index <= through)
                continue;
            history.Add(items[i]);
            pins.OnChange(items[i].Index, WatchHistory.ItemBytes + WatchHistory.SizeOf(items[i]));
        }
        if (position < history.Count)
            through = history[^1].Index;
        while (watchers.Count > 0 && position < history.Count)
            watchers.Offer(search.TakeCommand(ref position));
        history.Trim();
        search.Trim();
        pins.Trim(history.WholeAfter);
    }

    // An internal watch needs progress only to resume within the history. A process may have one for each of thousands of idle keys.
    private void OnProgress(ulong index)
    {
        through = index;
        var lag = Math.Min(MaxInternalLag, history.Count / 2);
        var recent = history.Count > 0 ? history[history.Count - 1 - lag].Index : history.WholeAfter;
        foreach (var watcher in watchers.All)
        {
            if (watcher.IsInternal && watcher.LastProgress >= recent)
                continue;
            watcher.LastProgress = index;
            watcher.Progress(index);
        }
    }

    private void OnWatch(Watcher watcher)
    {
        var self = Self;
        if (!watcher.Accept(pins, onClosed: () => self.Tell(new Unwatch(watcher), ActorRefs.NoSender)))
            return;
        if (watcher.After is { } after && after >= history.WholeAfter)
        {
            if (search.CommandsOf(watcher, after).All(watcher.Offer))
                Add(watcher);
        }
        else if (watcher.NotBefore is null)
        {
            watcher.End();
        }
        else
        {
            waiting.Add(watcher);
            Ask(watcher);
        }
    }

    private void Ask(Watcher watcher)
    {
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

    private sealed record Unwatch(Watcher Watcher) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    public static Props Props(LogSection settings, HistoryLimits limits, ReplicaAudience audience, SharedBuffer? memory = null) =>
        LocalProps.Create(() => new WatchesActor(settings, limits, audience, memory));
}
