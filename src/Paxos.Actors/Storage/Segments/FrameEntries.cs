using System.IO.Hashing;
using System.Text;

namespace Paxos.Actors.Storage;

/// <summary>An entry of a frame.</summary>
/// <param name="IsDeletion">True: the actor's records up to <paramref name="Number"/> are deleted. False: this is the record with that number.</param>
/// <param name="At">The offset from the beginning of the bytes that hold the entry.</param>
/// <param name="Checksum">Of a record's bytes. It is not stored, and lets a reader check one record without its frame.</param>
internal readonly record struct FrameEntry(string PersistenceId, long Number, bool IsDeletion, int At, int Length, ulong Checksum = 0);

/// <summary>Collects the entries of one frame.</summary>
internal sealed class FrameBuilder : IDisposable
{
    // A larger buffer is freed after its frame.
    private const int MaxKeptBytes = 8 * 1024 * 1024;

    private readonly MemoryStream bytes = new();
    private readonly BinaryWriter writer;
    private readonly List<FrameEntry> entries = [];

    public FrameBuilder() => writer = new BinaryWriter(bytes, Encoding.UTF8);

    public IReadOnlyList<FrameEntry> Entries => entries;

    public int Length => (int)bytes.Length;

    public void Begin()
    {
        entries.Clear();
        bytes.SetLength(0);
        if (bytes.Capacity > MaxKeptBytes)
            bytes.Capacity = 0;
        bytes.Write(stackalloc byte[Frames.EntriesAt]);
    }

    public void Add(JournalRow row)
    {
        var at = BeginEntry(row.PersistenceId, row.SequenceNumber, isDeletion: false);
        writer.Write7BitEncodedInt(row.Message.Length);
        writer.Write(row.Message);
        writer.Write(row.Manifest);
        writer.Write7BitEncodedInt(row.Identifier ?? 0);
        writer.Write(row.Created);
        writer.Write(row.Writer ?? "");
        var checksum = FrameEntries.Checksum(bytes.GetBuffer().AsSpan(at, Length - at));
        entries.Add(new FrameEntry(row.PersistenceId, row.SequenceNumber, IsDeletion: false, at, Length - at, checksum));
    }

    public void AddDeletion(string persistenceId, long through)
    {
        var at = BeginEntry(persistenceId, through, isDeletion: true);
        entries.Add(new FrameEntry(persistenceId, through, IsDeletion: true, at, Length - at));
    }

    /// <summary>Returns the frame with its padding. It is valid until the next <see cref="Begin"/>.</summary>
    public ReadOnlySpan<byte> Complete(FrameState state, long seed)
    {
        bytes.WriteByte(Frames.EndMark);
        var length = Length;
        bytes.SetLength(Frames.Padded(length));
        Frames.Complete(bytes.GetBuffer().AsSpan(0, length), state, seed);
        return bytes.GetBuffer().AsSpan(0, Length);
    }

    public void Dispose() => writer.Dispose();

    private int BeginEntry(string persistenceId, long number, bool isDeletion)
    {
        var at = Length;
        writer.Write(isDeletion);
        writer.Write(persistenceId);
        writer.Write7BitEncodedInt64(number);
        return at;
    }
}

/// <summary>Reads the entries that <see cref="FrameBuilder"/> has written.</summary>
internal static class FrameEntries
{
    /// <summary>Returns the entries of an intact frame, with their offsets in the file.</summary>
    public static IEnumerable<FrameEntry> Of(byte[] file, int frameAt, int frameLength)
    {
        var end = frameAt + frameLength - sizeof(byte);
        using var reader = new BinaryReader(new MemoryStream(file, 0, end) { Position = frameAt + Frames.EntriesAt }, Encoding.UTF8);
        for (int at; (at = (int)reader.BaseStream.Position) < end;)
        {
            var (isDeletion, persistenceId, number) = (reader.ReadBoolean(), reader.ReadString(), reader.Read7BitEncodedInt64());
            if (!isDeletion)
            {
                reader.BaseStream.Seek(reader.Read7BitEncodedInt(), SeekOrigin.Current);
                ReadAfterMessage(reader);
            }
            var length = (int)reader.BaseStream.Position - at;
            yield return new FrameEntry(persistenceId, number, isDeletion, at, length, Checksum(file.AsSpan(at, length)));
        }
    }

    public static ulong Checksum(ReadOnlySpan<byte> entry) => XxHash3.HashToUInt64(entry);

    /// <summary>Returns null if the bytes are not a record.</summary>
    public static JournalRow? Row(byte[] entry)
    {
        using var reader = new BinaryReader(new MemoryStream(entry), Encoding.UTF8);
        try
        {
            var (isDeletion, persistenceId, number) = (reader.ReadBoolean(), reader.ReadString(), reader.Read7BitEncodedInt64());
            if (isDeletion || reader.Read7BitEncodedInt() is not (>= 0 and var length) || length > entry.Length)
                return null;
            var message = reader.ReadBytes(length);
            var (manifest, identifier, created, writer) = ReadAfterMessage(reader);
            return new JournalRow(persistenceId, number, message, manifest, identifier, created, Tags: "", writer);
        }
        catch (Exception e) when (e is IOException or FormatException)
        {
            return null;
        }
    }

    private static (string Manifest, int Identifier, long Created, string Writer) ReadAfterMessage(BinaryReader reader) =>
        (reader.ReadString(), reader.Read7BitEncodedInt(), reader.ReadInt64(), reader.ReadString());
}
