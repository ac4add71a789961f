using Akka.Event;

namespace Paxos.Actors.Monitoring;

/// <summary>The raised notices of one node. It logs each notice once, and lists them for the status. Any thread may use it.</summary>
/// <remarks>The methods take the caller's logger, so that each line names the actor that has found the condition.</remarks>
internal sealed class Notices
{
    // Other nodes choose the keys of some notices that are never cleared. At this number, those of the topic are forgotten.
    private const int MaxOutsideStatus = 1000;

    private readonly Lock gate = new();

    // Indexed by the topic.
    private readonly OrderedDictionary<string, Raised>[] topics =
        [.. Enum.GetValues<NoticeTopic>().Select(_ => new OrderedDictionary<string, Raised>(StringComparer.Ordinal))];

    /// <summary>Returns the texts for the status.</summary>
    public IReadOnlyList<string> InStatus() => [.. Enum.GetValues<NoticeTopic>().SelectMany(InStatus)];

    /// <summary>Returns the texts of one topic for the status.</summary>
    public IReadOnlyList<string> InStatus(NoticeTopic topic)
    {
        List<Notice> shown;
        lock (gate)
            shown = [.. topics[(int)topic].Values.Select(raised => raised.Notice).Where(notice => notice.IsInStatus)];
        return [.. shown.Where(notice => notice.HoldsWhile?.Invoke() != false).Select(notice => notice.Text)];
    }

    /// <summary>Raises the notice, or updates the one with its key.</summary>
    public void Raise(NoticeTopic topic, Notice notice, ILoggingAdapter log)
    {
        Raised raised;
        lock (gate)
        {
            var all = topics[(int)topic];
            if (!notice.IsInStatus && all.Count >= MaxOutsideStatus)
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

    /// <summary>Raises these notices, and clears all others of the topic.</summary>
    public void Replace(NoticeTopic topic, IReadOnlyList<Notice> notices, ILoggingAdapter log)
    {
        List<Raised> current, cleared;
        lock (gate)
        {
            var all = topics[(int)topic];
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

    private static Raised Again(OrderedDictionary<string, Raised> all, Notice notice) =>
        new(notice, (all.GetValueOrDefault(notice.Key)?.Times ?? 0) + 1);

    private static void LogIfDue(Raised raised, ILoggingAdapter log)
    {
        if (raised.Notice is { Level: { } level } notice && raised.Times == notice.RaisesUntilLogged)
            log.Log(level, notice.Cause, "{0}", notice.Text);
    }

    private static void LogEnd(Raised raised, ILoggingAdapter log)
    {
        if (raised.Notice.WhenCleared is { } line)
            log.Info("{0}", line);
    }

    private sealed record Raised(Notice Notice, long Times);
}
