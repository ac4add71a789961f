using System.Text.Json.Serialization;

namespace Paxos.Node.Cli;

internal sealed record DecideReport(string Name, string Value, bool Mine, string Endpoint);

internal sealed record WaitReport(string Name, string Value, string Endpoint);

internal sealed record TokenReport(string Name, string Token);

internal sealed record CountReport(long Count);

/// <param name="Keys">Only the first ones.</param>
internal sealed record DeletePreviewReport(long Count, IReadOnlyList<string> Keys);

/// <param name="Problem">Why the node does not serve, or null.</param>
internal sealed record HealthReport(string Endpoint, bool Serves, string? Problem);

/// <param name="Value">In base64.</param>
internal sealed record RegisterReport(string Key, ulong Version, byte[] Value, string Endpoint)
{
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ulong? Session { get; init; }
}

/// <param name="Version">The version after the command. Null: the register does not exist.</param>
internal sealed record WriteReport(string Key, bool Done, ulong? Version, string Endpoint);

/// <param name="Snapshot">Null: there was none.</param>
/// <param name="Ephemerals">The znodes that were left out, because they belong to sessions.</param>
/// <param name="Warnings">What will not work as before.</param>
internal sealed record ImportReport(string? Snapshot, int Logs, string LastZxid, int Znodes, int Sessions, int Ephemerals, IReadOnlyList<string> Warnings);

/// <param name="Groups">The number of replicated logs.</param>
internal sealed record BackupReport(
    string File, string Cluster, int Groups, int Decisions, long Bytes, IReadOnlyList<string> OmittedGroups, bool PossiblyIncomplete);

/// <param name="Formed">False: the node has never taken part in its cluster.</param>
/// <param name="Configuration">The epoch of the newest configuration that the node knows, or null.</param>
/// <param name="JournalBytes">0: the journal is missing.</param>
/// <param name="Decisions">Null: the journal cannot be read.</param>
internal sealed record DoctorReport(
    string Directory,
    int Format,
    string Cluster,
    string Node,
    string Incarnation,
    bool Formed,
    uint? Configuration,
    IReadOnlyList<string> Members,
    long JournalBytes,
    long Records,
    string LogsIn,
    int? Decisions,
    IReadOnlyList<DoctorGroup> Groups,
    IReadOnlyList<DoctorProblem> Problems,
    IReadOnlyList<DoctorRange> Retired,
    IReadOnlyList<DoctorNotice> Notices);

/// <summary>A file or folder that needs the operator's attention, although it is no damage.</summary>
internal sealed record DoctorNotice(string Path, string Notice, string WayOut);

/// <inheritdoc cref="Protocol.SingleDecree.RetiredRange"/>
internal sealed record DoctorRange(string Prefix, string? Below);

/// <param name="Snapshots">The slots of the intact snapshots, the newest first.</param>
/// <param name="Slot">The last slot that the node can apply with its own data.</param>
/// <param name="Ballot">The ballot of that slot, or its term with Raft. Null: unknown.</param>
/// <param name="LastWrite">The time of the last entry by the leader's clock. Null: the entry is only in a snapshot.</param>
internal sealed record DoctorGroup(string Group, string Protocol, IReadOnlyList<ulong> Snapshots, ulong Slot, string? Ballot, DateTimeOffset? LastWrite);

internal sealed record DoctorProblem(string Problem, string WayOut);

/// <param name="Event">put, delete or reset.</param>
/// <param name="Revision">One less than that of the change, if more changes follow.</param>
/// <param name="Version">0 in a reset: the register does not exist.</param>
/// <param name="Value">In base64.</param>
internal sealed record WatchReport(string Event, ulong Revision, string Key, ulong Version, ReadOnlyMemory<byte>? Value)
{
    /// <summary>True if more changes of this revision follow.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool More { get; init; }

    /// <summary>With <c>--from</c>, a later watch prints exactly the later events, or a reset.</summary>
    public required string Position { get; init; }
}
