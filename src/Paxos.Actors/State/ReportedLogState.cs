using Paxos.Actors.Monitoring;

namespace Paxos.Actors.State;

/// <summary>What the status and the metrics say about one log. No protocol depends on it. Any thread may use it.</summary>
internal sealed class ReportedLogState
{
    public LogCounts Counts { get; } = new();

    /// <summary>True while this replica is known to differ from that of another member.</summary>
    public bool Differs { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>True if the state has another hash than it had before its snapshot.</summary>
    public bool IsChangedByRestore { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>The slot up to which the journal's entries are deleted.</summary>
    public ulong Trimmed { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>The memory of the idempotency keys.</summary>
    public long KeyBytes { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>The number of users' idempotency keys.</summary>
    public long UserKeys { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>The limit for <see cref="UserKeys"/>. 0: there is none.</summary>
    public long KeyCapacity { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }
}
