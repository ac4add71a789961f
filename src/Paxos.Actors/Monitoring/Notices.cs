using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using System.Text.Json;
using Akka.Actor;
using Akka.Event;

namespace Paxos.Actors.Monitoring;

/// <summary>The notices of one node. It logs each one once, and lists them for the status and the metric. Any thread may use it.</summary>
/// <remarks>The methods take the caller's logger, so that each line names the actor that has found the condition.</remarks>
internal sealed class Notices(Func<TimeSpan>? clock = null)
{
    // Other nodes choose the keys of some notices. At this number, those of the topic are forgotten.
    private const int MaxOfOtherNodes = 1000;

    private static readonly ConditionalWeakTable<ActorSystem, Notices> Systems = [];

    private readonly Lock gate = new();

    // Indexed by the topic.
    private readonly OrderedDictionary<string, Raised>[] topics =
        [.. Enum.GetValues<NoticeTopic>().Select(_ => new OrderedDictionary<string, Raised>(StringComparer.Ordinal))];

    // The derived notices of the last tick.
    private readonly OrderedDictionary<string, Raised> lastDerived = new(StringComparer.Ordinal);
    private ImmutableArray<(NoticeTopic Topic, Func<IEnumerable<Notice>> Read)> sources = [];

    /// <summary>The topics of the status, with their labels in the metric.</summary>
    public static IReadOnlyList<(NoticeTopic Topic, string Label)> Labels { get; } =
    [
        .. Enum.GetValues<NoticeTopic>()
            .Where(topic => topic <= NoticeTopic.Info)
            .Select(topic => (topic, JsonNamingPolicy.SnakeCaseLower.ConvertName($"{topic}"))),
    ];

    private TimeSpan Now => clock?.Invoke() ?? TimeSpan.Zero;

    /// <summary>Returns the notices of the node in this actor system. A journal plugin has no other way to its node.</summary>
    public static Notices Of(ActorSystem system) => Systems.GetValue(system, key => new Notices(() => key.Scheduler.MonotonicClock));

    /// <summary>Returns the texts for the status.</summary>
    public IReadOnlyList<string> InStatus() => [.. Labels.SelectMany(each => InStatus(each.Topic))];

    /// <summary>Returns the texts of one topic for the status.</summary>
    public IReadOnlyList<string> InStatus(NoticeTopic topic) => [.. Shown(topic).Select(raised => raised.Notice.Text)];

    /// <summary>Returns for each notice of the status the topic under which the metric counts it.</summary>
    public IReadOnlyList<NoticeTopic> InMetric() =>
    [
        .. from each in Labels
           from raised in Shown(each.Topic)
           select Now - raised.First >= raised.Notice.AlertsFor ? NoticeTopic.Info : each.Topic,
    ];

    /// <summary>Adds notices that follow from the facts of the node. Each reader calls the function, so they are never stale.</summary>
    public void Derive(NoticeTopic topic, Func<IEnumerable<Notice>> read) =>
        ImmutableInterlocked.Update(ref sources, all => all.Add((topic, read)));

    /// <summary>Logs the derived notices that are new. Call it at a fixed interval.</summary>
    public void LogDerived(ILoggingAdapter log) => Replace(lastDerived, [.. sources.SelectMany(source => source.Read())], log);

    /// <summary>Raises the notice, or updates the one with its key.</summary>
    public void Raise(NoticeTopic topic, Notice notice, ILoggingAdapter log)
    {
        Raised raised;
        lock (gate)
        {
            var all = topics[(int)topic];
            if (topic is NoticeTopic.DroppedMessages or NoticeTopic.Healing && all.Count >= MaxOfOtherNodes)
                all.Clear();
            all[notice.Key] = raised = Again(all, notice);
        }
        LogIfDue(raised, log);
    }

    /// <summary>Returns false if the notice was not raised.</summary>
    public bool Clear(NoticeTopic topic, string key, ILoggingAdapter log)
    {
        Raised? cleared;
        lock (gate)
        {
            if (!topics[(int)topic].Remove(key, out cleared))
                return false;
        }
        LogEnd(cleared, log);
        return true;
    }

    /// <summary>Raises these notices, and clears all others of the topic. So the caller must be the topic's only owner.</summary>
    public void Replace(NoticeTopic topic, IReadOnlyList<Notice> notices, ILoggingAdapter log) => Replace(topics[(int)topic], notices, log);

    private void Replace(OrderedDictionary<string, Raised> all, IReadOnlyList<Notice> notices, ILoggingAdapter log)
    {
        List<Raised> current, cleared;
        lock (gate)
        {
            if (all.Count == 0 && notices.Count == 0)
                return;
            current = [.. notices.DistinctBy(notice => notice.Key).Select(notice => Again(all, notice))];
            cleared = [.. all.Values.ExceptBy(notices.Select(notice => notice.Key), raised => raised.Notice.Key)];
            all.Clear();
            current.ForEach(raised => all.Add(raised.Notice.Key, raised));
        }
        cleared.ForEach(raised => LogEnd(raised, log));
        current.ForEach(raised => LogIfDue(raised, log));
    }

    // The functions of the owners run outside the lock, because they may take their own.
    private IEnumerable<Raised> Shown(NoticeTopic topic)
    {
        var now = Now;
        List<Raised> all;
        lock (gate)
            all = [.. topics[(int)topic].Values];
        var derived = sources.Where(source => source.Topic == topic).SelectMany(source => source.Read());
        return all.Concat(derived.Select(notice => new Raised(notice, now, now))).Where(raised => raised.IsShown(now));
    }

    private Raised Again(OrderedDictionary<string, Raised> all, Notice notice)
    {
        var now = Now;
        var before = all.GetValueOrDefault(notice.Key) is { } known && !known.HasEnded(now) ? known : new Raised(notice, now, now);
        var isDue = !before.IsLogged && notice.Level is not null && before.Times + 1 >= notice.RaisesUntilLogged;
        return new Raised(notice, before.First, now, before.Times + 1, isDue, before.IsLogged || isDue);
    }

    private static void LogIfDue(Raised raised, ILoggingAdapter log)
    {
        if (raised is { IsDue: true, Notice: { Level: { } level } notice })
            log.Log(level, notice.Cause, "{0}", notice.Text);
    }

    private static void LogEnd(Raised raised, ILoggingAdapter log)
    {
        if (raised.Notice.WhenCleared is { } line)
            log.Info("{0}", line);
    }

    /// <param name="IsDue">True if the last raise is the one that logs the notice.</param>
    private sealed record Raised(Notice Notice, TimeSpan First, TimeSpan Last, long Times = 0, bool IsDue = false, bool IsLogged = false)
    {
        public bool HasEnded(TimeSpan now) => now - Last >= Notice.EndsAfter;

        public bool IsShown(TimeSpan now) =>
            Notice.IsInStatus && Last - First >= Notice.ShownAfter && !HasEnded(now) && Notice.HoldsWhile?.Invoke() != false;
    }
}
