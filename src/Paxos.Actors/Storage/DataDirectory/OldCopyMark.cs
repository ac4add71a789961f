using System.Globalization;
using System.Text;
using Akka.Actor;
using Paxos.Protocol;

namespace Paxos.Actors.Storage;

/// <summary>This node's data is an older copy. The numbers say what the newest data has at least, or are 0.</summary>
/// <param name="Events">See <see cref="JournalNumber"/>.</param>
/// <param name="Rows">The last position in the store of decisions.</param>
internal sealed record OldCopyFound(string Reason, ulong Events = 0, ulong Rows = 0) : INoSerializationVerificationNeeded;

/// <summary>Keeps the refusal of an older copy in the data directory, because the peers forget their evidence when they restart.</summary>
/// <remarks>Invariant: the refused data never reaches the recorded numbers, because the node writes no more to it.</remarks>
internal sealed class OldCopyMark(string directory, Identity identity, DurableFile files)
{
    public const string Name = "old-copy";

    private readonly string path = Path.Combine(directory, Name);
    private readonly Lock gate = new();
    private volatile OldCopyFound? found;
    private bool isSaved;

    /// <summary>Why the node takes no part, or null.</summary>
    public string? Reason => found?.Reason;

    /// <summary>Returns a sentence for the offline commands if the directory has the mark, or null.</summary>
    public static string? In(string directory) => Path.Combine(directory, Name) is var path && File.Exists(path)
        ? $"The node was refused as an older copy, and has not been started with its newest data since (file {path})."
        : null;

    /// <summary>Only the first call has an effect.</summary>
    public void Set(OldCopyFound evidence) => Interlocked.CompareExchange(ref found, evidence, null);

    /// <exception cref="IOException">The disk has failed. The next call tries again.</exception>
    public void Save()
    {
        lock (gate)
        {
            if (isSaved || found is null or { Events: 0, Rows: 0 })
                return;
            files.Replace(path, Encode(identity.Incarnation.ToString(), found.Events, found.Rows));
            isSaved = true;
        }
    }

    /// <summary>Repeats the refusal of an earlier process, or lifts it if the newest data is back. No role may run yet.</summary>
    /// <param name="events">The number of events in the journal.</param>
    public void Check(ulong events)
    {
        if (!File.Exists(path) || found is not null)
            return;
        if (Lack(File.ReadAllBytes(path), events) is { } lack)
            Set(new OldCopyFound(new RefusalText(identity).StillOldCopy(path, lack)));
        else
            CleanUp.Try(() => File.Delete(path));
    }

    private static byte[] Encode(string incarnation, ulong events, ulong rows) =>
        ChecksummedText.Encode($"incarnation {incarnation}\nevents {events}\nrows {rows}\n");

    private string? Lack(byte[] mark, ulong events)
    {
        if (Encoding.UTF8.GetString(mark).Split(' ', '\n') is not [_, var incarnation, _, var first, _, var second, ..]
            || !ulong.TryParse(first, CultureInfo.InvariantCulture, out var neededEvents)
            || !ulong.TryParse(second, CultureInfo.InvariantCulture, out var neededRows)
            || !mark.AsSpan().SequenceEqual(Encode(incarnation, neededEvents, neededRows)))
        {
            return "the record of that refusal is damaged";
        }
        if (incarnation != identity.Incarnation.ToString())
            return null;
        if (events < neededEvents)
            return $"its journal still has only {events} of {neededEvents} events";
        return neededRows > 0 && StoredRows() is var rows && rows < neededRows
            ? $"its decisions still end with row {rows} instead of {neededRows}"
            : null;
    }

    private ulong StoredRows()
    {
        try
        {
            using var tables = new ChosenTables(
                SqliteFiles.ConnectReadOnly(Path.Combine(directory, DataDirectory.StoreName)), identity.Incarnation);
            return tables.ReadState().State.Head;
        }
        catch (Exception e) when (e is System.Data.Common.DbException or IOException || SqliteFiles.IsDamage(e))
        {
            return 0;
        }
    }
}
