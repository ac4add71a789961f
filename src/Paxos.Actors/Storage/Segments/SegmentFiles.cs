using System.Globalization;
using Microsoft.Win32.SafeHandles;
using Paxos.Actors.Wire;

namespace Paxos.Actors.Storage;

/// <summary>Names the files of a journal's segments, and reads single records from them.</summary>
internal sealed class SegmentFiles(string directory) : IDisposable
{
    public const string Extension = ".journal";

    // A replay reads many records of one segment.
    private (long Number, SafeFileHandle Handle)? open;

    /// <summary>Returns the size of all segments. Any thread may call it while segments are deleted.</summary>
    public static long BytesIn(string directory) => Directory.Exists(directory)
        ? Directory.EnumerateFiles(directory, $"*{Extension}").Sum(path => new FileInfo(path) is { Exists: true } file ? file.Length : 0)
        : 0;

    public string PathOf(long number) => Path.Combine(directory, string.Create(CultureInfo.InvariantCulture, $"{number:D10}{Extension}"));

    /// <summary>Returns the numbers of the segments that exist, sorted. Other files are ignored.</summary>
    public List<long> Numbers() => Directory.Exists(directory)
        ? [.. Directory.EnumerateFiles(directory).Select(NumberOf).Where(number => number > 0).Order()]
        : [];

    public SafeFileHandle Open(long number, FileAccess access) =>
        File.OpenHandle(PathOf(number), FileMode.Open, access, FileShare.ReadWrite | FileShare.Delete);

    /// <exception cref="DamagedRecordException">The record is not at its place.</exception>
    public JournalRow Read(string persistenceId, RecordPlace place)
    {
        if (open?.Number != place.Segment)
        {
            Dispose();
            open = (place.Segment, Open(place.Segment, FileAccess.Read));
        }
        var entry = new byte[place.Length];
        return TryFill(open.Value.Handle, entry, place.At) && FrameEntries.Row(entry) is { } row && row.PersistenceId == persistenceId && row.SequenceNumber == place.Number
            ? row
            : throw new DamagedRecordException($"the file {PathOf(place.Segment)} does not have record {place.Number} at byte {place.At}");
    }

    /// <summary>Returns false if the file ends before the buffer is full.</summary>
    public static bool TryFill(SafeFileHandle file, Span<byte> buffer, long at)
    {
        for (int count; !buffer.IsEmpty; buffer = buffer[count..], at += count)
        {
            if ((count = RandomAccess.Read(file, buffer, at)) == 0)
                return false;
        }
        return true;
    }

    public void Delete(long number)
    {
        // An open file would keep its space.
        if (open?.Number == number)
            Dispose();
        File.Delete(PathOf(number));
    }

    public void Dispose()
    {
        open?.Handle.Dispose();
        open = null;
    }

    private long NumberOf(string path) =>
        long.TryParse(Path.GetFileNameWithoutExtension(path), NumberStyles.None, CultureInfo.InvariantCulture, out var number) && path == PathOf(number) ? number : 0;
}
