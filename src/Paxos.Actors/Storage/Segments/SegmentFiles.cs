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

    /// <exception cref="DamagedRecordException">The record has changed, or its file is missing.</exception>
    /// <exception cref="UnreadableRecordException">The disk or a permission denies the read.</exception>
    public JournalRow Read(string persistenceId, RecordPlace place)
    {
        var entry = new byte[place.Length];
        // Without the checksum, a compaction would copy damage into an intact frame.
        if (TryRead(entry, place) && FrameEntries.Checksum(entry) == place.Checksum && FrameEntries.Row(entry) is { } row)
            return row;
        throw new DamagedRecordException(
            $"the file {PathOf(place.Segment)} does not have record {place.Number} of {persistenceId} at byte {place.At}");
    }

    public bool IsIntact(RecordPlace place)
    {
        try
        {
            var entry = new byte[place.Length];
            return TryRead(entry, place) && FrameEntries.Checksum(entry) == place.Checksum;
        }
        catch (Exception e) when (CompactionFailures.IsOfRecord(e))
        {
            return false;
        }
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
        IVirtualDisk.Find?.Invoke(directory)?.BeforeDelete(PathOf(number));
        File.Delete(PathOf(number));
    }

    public void Dispose()
    {
        open?.Handle.Dispose();
        open = null;
    }

    private bool TryRead(byte[] entry, RecordPlace place)
    {
        try
        {
            if (open?.Number != place.Segment)
            {
                Dispose();
                open = (place.Segment, Open(place.Segment, FileAccess.Read));
            }
            IVirtualDisk.Find?.Invoke(directory)?.BeforeRead(PathOf(place.Segment));
            return TryFill(open.Value.Handle, entry, place.At);
        }
        catch (IOException e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            throw new DamagedRecordException($"the file {PathOf(place.Segment)} is missing", e);
        }
        // Other failures of an open, such as too many open files, say nothing about the file.
        catch (Exception e) when (e is UnauthorizedAccessException || (e is IOException && open is not null))
        {
            Dispose();
            throw new UnreadableRecordException(
                $"the file {PathOf(place.Segment)} cannot be read at byte {place.At} ({e.Message.TrimEnd('.')})", e);
        }
    }

    private long NumberOf(string path) =>
        long.TryParse(Path.GetFileNameWithoutExtension(path), NumberStyles.None, CultureInfo.InvariantCulture, out var number) && path == PathOf(number) ? number : 0;
}
