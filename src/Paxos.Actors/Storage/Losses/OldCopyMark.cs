using System.Globalization;
using System.Text;
using Paxos.Protocol;

namespace Paxos.Actors.Storage;

/// <summary>The file that keeps the refusal of an older copy. It says what the newest data has at least.</summary>
/// <remarks>Invariant: the refused data never reaches the recorded numbers, because the node writes no more to it.</remarks>
/// <param name="storedRows">Reads the last position in the store of decisions.</param>
internal sealed class OldCopyMark(string directory, Incarnation owner, DurableFile files, Func<ulong> storedRows)
{
    public const string Name = "old-copy";

    private readonly string path = Path.Combine(directory, Name);

    /// <summary>Returns a sentence for the offline commands if the directory has the mark, or null.</summary>
    public static string? In(string directory) => Path.Combine(directory, Name) is var path && File.Exists(path)
        ? $"The node was refused as an older copy, and has not been started with its newest data since (file {path})."
        : null;

    /// <exception cref="IOException">The disk has failed.</exception>
    public void Write(ulong events, ulong rows) => files.Replace(path, Encode(owner.ToString(), events, rows));

    /// <summary>Returns what the data still lacks. If it lacks nothing, deletes the file and returns null.</summary>
    /// <param name="events">The number of events in the journal.</param>
    public LostRecords? CheckOrDelete(ulong events)
    {
        if (!File.Exists(path))
            return null;
        if (Lack(File.ReadAllBytes(path), events) is { } lack)
            return new LostRecords(Evidence.OldCopyMark, path) { Subject = lack };
        CleanUp.Try(() => File.Delete(path));
        return null;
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
        if (incarnation != owner.ToString())
            return null;
        if (events < neededEvents)
            return $"its journal still has only {events} of {neededEvents} events";
        return neededRows > 0 && storedRows() is var rows && rows < neededRows
            ? $"its decisions still end with row {rows} instead of {neededRows}"
            : null;
    }
}
