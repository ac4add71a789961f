using System.Collections.Concurrent;
using Akka.Event;
using Paxos.Actors.Monitoring;

namespace Paxos.Actors.State;

/// <summary>The damage that a running node has found in its files, and has not repaired yet. Any thread may use it.</summary>
internal sealed class DamageBoard
{
    private readonly ConcurrentDictionary<string, string> notices = new(StringComparer.Ordinal);

    public IReadOnlyList<string> Notices => notices.IsEmpty ? [] : [.. notices.Values.Order(StringComparer.Ordinal)];

    public Count Repairs { get; } = new();

    public Count ScrubbedBytes { get; } = new();

    public bool Has(string file) => notices.ContainsKey(file);

    /// <param name="notice">Says what is damaged, and what to do. Only the first one for a file is logged.</param>
    public void Report(string file, string notice, ILoggingAdapter log)
    {
        if (!Has(file))
            log.Warning("{0}", notice);
        notices[file] = notice;
    }

    /// <summary>Does nothing unless the file was reported.</summary>
    public void OnRepaired(string file, ILoggingAdapter log)
    {
        if (!notices.TryRemove(file, out _))
            return;
        Repairs.Add();
        log.Info("The damage in {0} is repaired.", file);
    }
}
