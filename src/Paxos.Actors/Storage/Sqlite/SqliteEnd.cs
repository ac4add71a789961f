using Microsoft.Data.Sqlite;
using Paxos.Actors.Exceptions;
using Paxos.Protocol;

namespace Paxos.Actors.Storage;

/// <summary>
/// Keeps the number of the last durable row of a node's SQLite file. After a crash, SQLite takes damage in its write-ahead log for a torn
/// write, and silently drops all commits from there on. docs/reference/formats.md has the layout.
/// </summary>
/// <remarks>
/// Invariant: the file only gets rows whose commit has succeeded. So it needs no sync. If it is missing, old or damaged, it proves less,
/// but it stops no node.
/// </remarks>
/// <param name="hasSegments">A move changes the numbers of the rows. They only compare while the logs are in the same place.</param>
/// <param name="row">The highest row so far.</param>
internal sealed class SqliteEnd(string journal, ulong owner, bool hasSegments, ulong row) : IDisposable
{
    public const string Suffix = "-end";

    /// <summary>The node sets it for its own plugin, to the number of its incarnation.</summary>
    public const string OwnerSetting = "end-of-node";

    private const int Bytes = 40;
    private const FileShare Shared = FileShare.ReadWrite | FileShare.Delete;

    private readonly Lock gate = new();
    private FileStream? file;
    private bool isDisposed;

    private static ReadOnlySpan<byte> Magic => "PaxosRow"u8;

    /// <param name="connection">Everything that it reads is durable.</param>
    public static SqliteEnd Begin(string journal, ulong owner, SqliteConnection connection)
    {
        var highest = SqliteFiles.HighestOrdering(connection);
        var end = new SqliteEnd(journal, owner, SqliteFiles.HasSegments(connection), highest);
        end.Advance(highest);
        return end;
    }

    /// <summary>Returns the durable rows that the journal has lost, or null.</summary>
    /// <param name="owner">Null: the owner is not checked.</param>
    public static LostRecords? Loss(string journal, Incarnation? owner, SqliteConnection connection) =>
        EndRecord.Read(journal + Suffix, Bytes) is { } found
        && EndRecord.Decode(found, Magic, count: 3) is [var writer, var segments, var durable]
        && (writer, segments) == ((ulong?)owner?.Number ?? writer, SqliteFiles.HasSegments(connection) ? 1UL : 0)
        && SqliteFiles.HighestOrdering(connection) is var highest && highest < durable
            ? new LostRecords(Evidence.SqliteEnd, journal, durable, highest)
            : null;

    /// <exception cref="PaxosConfigurationException">The journal has lost durable rows.</exception>
    public static void Check(string journal, Incarnation owner)
    {
        if (SqliteFiles.With(journal, connection => Loss(journal, owner, connection)) is { } loss)
            throw LossVerdict.NoStart(loss);
    }

    /// <summary>Called after the commit of this row, before anybody hears of it.</summary>
    public void Advance(ulong durable)
    {
        lock (gate)
            Write(row = durable);
    }

    /// <summary>Stands in for <see cref="Advance"/> if the plugin does not tell its rows. Each confirmed record has added one.</summary>
    public void Increment()
    {
        lock (gate)
            Write(++row);
    }

    public void Dispose()
    {
        lock (gate)
        {
            isDisposed = true;
            file?.Dispose();
        }
    }

    private void Write(ulong durable)
    {
        if (isDisposed)
            return;
        Span<byte> bytes = stackalloc byte[Bytes];
        EndRecord.Encode(bytes, Magic, owner, hasSegments ? 1UL : 0, durable);
        try
        {
            file ??= PrivateFiles.Open(journal + Suffix, FileMode.OpenOrCreate, Shared);
            file.Position = 0;
            file.Write(bytes);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The commit is durable all the same. The next one tries again.
            file?.Dispose();
            file = null;
        }
    }
}
