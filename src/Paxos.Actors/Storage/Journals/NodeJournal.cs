using System.Collections.Concurrent;
using Akka.Actor;
using Paxos.Actors.Monitoring;

namespace Paxos.Actors.Storage;

/// <summary>The result of one look at a journal.</summary>
/// <param name="Fault">Why the node must stop, or null.</param>
internal sealed record JournalReport(IReadOnlyList<Notice> Notices, Fatal? Fault = null) : INoSerializationVerificationNeeded;

/// <summary>
/// The journal of a running node, wherever it is. The actors know only this class, and <see cref="JournalSetup"/> chooses the subclass.
/// Any thread may use it.
/// </summary>
/// <remarks>
/// Invariant: if the journal lacks a record that it has confirmed, a check reports <see cref="LostRecords"/>. Each subclass owns the file
/// or the count that shows such a loss.
/// </remarks>
/// <param name="plugin">The path of the plugin's section.</param>
/// <param name="events">The number of events in the journal. Null: they are not counted.</param>
internal abstract class NodeJournal(string name, string plugin, ulong? events) : IDisposable
{
    // The last durable record of each actor that has stopped after a failed write.
    private readonly ConcurrentDictionary<string, long> failed = new(StringComparer.Ordinal);

    /// <summary>Names the journal in messages.</summary>
    public string Name => name;

    /// <summary>The path of the plugin's section.</summary>
    public string Plugin => plugin;

    public EventCount Events { get; } = new(events);

    /// <summary>The plugin and the name of the journal of the logs. Null: their records are in the same journal as all others.</summary>
    public (string Plugin, string Name)? OfLogs { get; protected init; }

    /// <summary>The plugins that hold files of the data directory open, and answer <see cref="FindLostFiles"/>.</summary>
    public IReadOnlyList<string> PluginsWithFiles { get; protected init; } = [];

    /// <summary>The last confirmed record of each role. Null: the journal has a guard of its own, or is in memory.</summary>
    public JournalEnds? Ends { get; protected init; }

    /// <summary>The answers to the five questions, from the last look.</summary>
    public required IReadOnlyList<Finding> Findings
    {
        get => Volatile.Read(ref field);
        set
        {
            WhyNoWrites = JournalPolicy.WhyNoWrites(value);
            Volatile.Write(ref field, value);
        }
    }

    /// <summary>Why no role may write at present, with the remedy. Null: the journal is not known to lose a record.</summary>
    public string? WhyNoWrites { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); }

    /// <summary>What the operator should know about the <see cref="Findings"/>.</summary>
    public virtual IReadOnlyList<Notice> Notices => JournalPolicy.NoticesOf(Name, Findings);

    /// <summary>True if the journal can change without the node, so that <see cref="LookAsync"/> must be called regularly.</summary>
    public virtual bool IsWatched => false;

    /// <summary>Counts the events if the start could not, and then returns true. Call it after a recovery, before any write.</summary>
    public bool CountLate()
    {
        if (Events.IsKnown || CountEvents() is not { } count)
            return false;
        Events.BeginLate(count);
        return true;
    }

    /// <summary>Looks at the journal again. Only one call may be in progress.</summary>
    public virtual Task<JournalReport> LookAsync() => Task.FromResult(new JournalReport(Notices));

    /// <summary>Called after <see cref="Plugin"/> has confirmed the record, before anybody hears of it.</summary>
    public virtual void OnConfirmed(JournalEnd record) => Ends?.Advance(record);

    /// <param name="durable">The number of the actor's last record that the journal has confirmed.</param>
    public virtual void OnWriteFailed(string persistenceId, long durable) => failed[persistenceId] = durable;

    /// <summary>
    /// Returns true if the actor has read fewer records than it had written, because the database has lost them in a crash.
    /// </summary>
    public bool HasLost(string persistenceId, long last)
    {
        if (failed.TryGetValue(persistenceId, out var durable) && last < durable)
            return true;
        failed.TryRemove(persistenceId, out _);
        return false;
    }

    public virtual void Dispose() => Ends?.Dispose();

    /// <summary>Returns null if the events of this journal are never counted late.</summary>
    protected virtual ulong? CountEvents() => null;
}
