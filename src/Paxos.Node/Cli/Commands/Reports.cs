using System.Text.Json.Serialization;

namespace Paxos.Node.Cli;

/// <param name="Snapshot">Null: there was none.</param>
/// <param name="Ephemerals">The znodes that were left out, because they belong to sessions.</param>
/// <param name="Warnings">What will not work as before.</param>
internal sealed record ImportReport(
    string? Snapshot, int Logs, string LastZxid, int Znodes, int Sessions, int Ephemerals, IReadOnlyList<string> Warnings);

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
internal sealed record DoctorGroup(
    string Group, string Protocol, IReadOnlyList<ulong> Snapshots, ulong Slot, string? Ballot, DateTimeOffset? LastWrite);

internal sealed record DoctorProblem(string Problem, string WayOut);

[JsonSerializable(typeof(BenchResult))]
[JsonSerializable(typeof(ImportReport))]
[JsonSerializable(typeof(DoctorReport))]
internal sealed partial class ReportJson : JsonSerializerContext
{
    public static ReportJson Indented { get; } = new(AdminJson.Plain(indented: true));
}
