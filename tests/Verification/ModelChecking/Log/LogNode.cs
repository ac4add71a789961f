using System.Collections.Immutable;
using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.Scenarios.Invariants;

namespace Paxos.Verification.ModelChecking;

/// <summary>A durable snapshot. Slot 0: there is none.</summary>
internal readonly record struct LogSnapshot(ulong Slot, Value State);

/// <summary>The state of a role in the check, and its journal.</summary>
/// <param name="Live">The canonical bytes of the role.</param>
/// <param name="Journal">The canonical bytes of the role as it would restart from its journal.</param>
/// <param name="Records">
/// The events that the journal of the role that stores the log still needs. The journal has deleted all others. Empty if the check takes no
/// snapshots, because then the journal never deletes events.
/// </param>
/// <param name="IsDoomed">The next crash will lose a write that was already issued, and all writes after it.</param>
internal sealed record LogRoleState(Role Role, byte[] Live, byte[] Journal, EquatableArray<Event> Records = default, bool IsDoomed = false)
{
    public override string ToString() => $"{Convert.ToHexString(Live)}|{Convert.ToHexString(Journal)}|{Records}|{IsDoomed}";
}

/// <summary>
/// The state of a node in the check: its roles, what its learner has applied, and the history that the invariants need. Equal nodes have
/// the same future.
/// </summary>
internal sealed record LogNode
{
    private string? key;

    /// <summary>The index in the list of nodes.</summary>
    public required int Place { get; init; }

    /// <summary>The roles of the protocol, without the learner.</summary>
    public required ImmutableArray<LogRoleState> Roles { get; init; }

    public LogSnapshot Snapshot { get; init; }

    /// <summary>The entries that the learner has applied since the snapshot.</summary>
    public EquatableArray<Entry> Applied { get; init; }

    /// <summary>The leading role waits until the learner has applied this slot. Null: it does not wait.</summary>
    public ulong? Awaited { get; init; }

    /// <summary>The number of snapshots that the node has written.</summary>
    public int Snapshots { get; init; }

    /// <summary>What the invariants of the protocol remember.</summary>
    public CheckedHistory? History { get; init; }

    public int Stood { get; init; }

    /// <summary>The last ballot at which the client submitted its commands to this leader.</summary>
    public Ballot Asked { get; init; }

    /// <summary>The last ballot at which the client submitted the next configuration to this leader.</summary>
    public Ballot AskedToChange { get; init; }

    /// <summary>The last ballot at which this leader proposed the next configuration.</summary>
    public Ballot Changed { get; init; }

    /// <summary>True if this node has begun the read, or has taken it as a leader. The transport delivers it at most once.</summary>
    public bool HasRead { get; init; }

    public bool IsDoomed => Roles.Any(role => role.IsDoomed);

    private string Key => key ??=
        $"{Place}|{string.Join('|', Roles)}|{Snapshot.Slot}|{Hex(Snapshot.State)}"
        + $"|{string.Join(',', Applied.Select(entry => $"{entry.Kind}{Hex(entry.Value)}"))}"
        + $"|{Awaited}|{Snapshots}|{History}|{Stood}|{Asked}|{AskedToChange}|{Changed}|{HasRead}";

    /// <summary>Null: the node has no such role.</summary>
    public LogRoleState? Find(Role role) => Roles.FirstOrDefault(state => state.Role == role);

    public bool Equals(LogNode? other) => Key == other!.Key;

    public override int GetHashCode() => Key.GetHashCode(StringComparison.Ordinal);

    private LogNode(LogNode other)
    {
        // The key is not copied, because the copy is about to change.
        Place = other.Place;
        Roles = other.Roles;
        Snapshot = other.Snapshot;
        Applied = other.Applied;
        Awaited = other.Awaited;
        Snapshots = other.Snapshots;
        History = other.History;
        Stood = other.Stood;
        Asked = other.Asked;
        AskedToChange = other.AskedToChange;
        Changed = other.Changed;
        HasRead = other.HasRead;
    }

    private static string Hex(Value value) => Convert.ToHexString(value.Bytes.Span);
}
