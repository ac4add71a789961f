using Paxos.Protocol;

namespace Paxos.Actors.Storage;

/// <summary>What shows that a node has lost records. docs/internals/design.md says which journal has which evidence.</summary>
internal enum Evidence
{
    /// <summary>The segments are damaged, or end before the place that the file durable-end names.</summary>
    Segments,

    /// <summary>The SQLite file ends before the row that its end file names. The numbers are rows.</summary>
    SqliteEnd,

    /// <summary>The journal lacks the record of a role that the file journal-ends names. The numbers are those of the role.</summary>
    RoleEnd,

    /// <summary>After a failed write, a role has read fewer records than the journal had confirmed to it.</summary>
    FailedWrite,

    /// <summary>The database has fewer events than this node has written.</summary>
    OwnCount,

    /// <summary>The database has no record of this node, although the node has run before.</summary>
    NoRecords,

    /// <summary>The settings name a database, but the SQLite file has newer records.</summary>
    NewerFile,

    /// <summary>The settings name the SQLite file, but the node has used another journal since.</summary>
    NewerJournal,

    /// <summary>The SQLite file does not refer to segments that have newer records.</summary>
    NewerSegments,

    /// <summary>The journal was moved from the database to the SQLite file, which is gone.</summary>
    LeftDatabase,

    /// <summary>The store of decisions ends before the position that the journal has marked as durable.</summary>
    StoreMark,

    /// <summary>A peer remembers more events of this node than the journal has.</summary>
    PeerCount,

    /// <summary>A peer's disk knows of more rows of decisions than this node's store had at the start.</summary>
    PeerCursor,

    /// <summary>A peer has an open genesis that names this node, but the journal has none.</summary>
    PeerGenesis,

    /// <summary>The file old-copy records an earlier refusal, and the data is still older.</summary>
    OldCopyMark,
}

/// <summary>
/// The finding of a check that this node lacks records which were durable. <see cref="LossVerdict"/> decides what follows.
/// </summary>
/// <param name="Place">Names the journal or the file.</param>
/// <param name="Expected">What the place must have, in the unit of the evidence.</param>
internal sealed record LostRecords(Evidence Evidence, string Place, ulong Expected = 0, ulong Found = 0) : Fatal
{
    /// <summary>The persistence id, the other place, the peer, or the damage, depending on the evidence.</summary>
    public string Subject { get; init; } = "";

    /// <summary>The peer that has the evidence.</summary>
    public NodeId Witness { get; init; }

    /// <summary>The most that this data can have, now that the node has stopped writing. With null, no refusal is saved.</summary>
    public ulong? Most { get; init; }

    public static LostRecords Of(string journal, JournalEnd end) =>
        new(Evidence.RoleEnd, journal, Expected: (ulong)end.Number) { Subject = end.PersistenceId };
}
