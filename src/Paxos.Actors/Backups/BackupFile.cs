using System.IO.Compression;
using System.Text;
using Paxos.Actors.Storage;
using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.Protocol.SingleDecree;

namespace Paxos.Actors.Backups;

/// <summary>Reads a backup. Every method throws an <see cref="InvalidDataException"/> if the part that it reads is damaged.</summary>
internal sealed class BackupFile : IDisposable
{
    /// <summary>The number of bytes after which <see cref="MayStartWith"/> is certain.</summary>
    public const int StartBytes = 64;

    private const int BufferBytes = 64 * 1024;
    private const int FirstNameOffset = 30;

    // Enough for the names of more than 10,000 groups.
    private const int MaxTextBytes = 1024 * 1024;

    private static readonly string[] EntryPrefixes =
    [
        BackupContents.EntryOf(""), BackupContents.Entry, BackupContents.DecisionsEntry, BackupContents.RetiredEntry,
        BackupContents.OmittedEntry, BackupContents.LineageEntry, BackupContents.ShapesEntry, BackupContents.IncompleteEntry,
    ];

    private readonly ZipArchive archive;

    private BackupFile(ZipArchive archive)
    {
        this.archive = archive;
        Contents = BackupContents.Decode(ReadAll(BackupContents.Entry));
        Omitted = archive.GetEntry(BackupContents.OmittedEntry) is null ? [] : BackupContents.DecodeOmitted(ReadAll(BackupContents.OmittedEntry));
        if (archive.GetEntry(BackupContents.LineageEntry) is not null)
            ClusterId = BackupContents.DecodeLineage(ReadAll(BackupContents.LineageEntry));
        if (Contents.HasRanges)
            Retired = RetiredRanges.Decode(ReadChecksummed(BackupContents.RetiredEntry));
        Shapes = archive.GetEntry(BackupContents.ShapesEntry) is null ? [] : ReadChecksummed(BackupContents.ShapesEntry);
    }

    public BackupContents Contents { get; }

    /// <summary>The groups that the backup lacks.</summary>
    public IReadOnlyList<string> Omitted { get; }

    public RetiredRanges Retired { get; }

    /// <summary>The JSON of a <see cref="ShapesFile"/>. Empty: the backup has none.</summary>
    public byte[] Shapes { get; }

    public bool IsPossiblyIncomplete => archive.GetEntry(BackupContents.IncompleteEntry) is not null;

    /// <summary>The <see cref="Lineage.Id"/>. Null: the backup has none.</summary>
    public ulong? ClusterId { get; }

    /// <summary>Returns false unless the bytes can be the start of a ZIP archive whose first entry is one of a backup.</summary>
    public static bool MayStartWith(ReadOnlySpan<byte> start)
    {
        var signature = "PK\x03\x04"u8;
        if (start.CommonPrefixLength(signature) < Math.Min(start.Length, signature.Length))
            return false;
        var name = Encoding.Latin1.GetString(start[Math.Min(start.Length, FirstNameOffset)..]);
        return EntryPrefixes.Any(prefix => string.CompareOrdinal(name, 0, prefix, 0, Math.Min(name.Length, prefix.Length)) == 0);
    }

    /// <param name="file">A stream that can seek. It stays open.</param>
    public static BackupFile Open(Stream file)
    {
        ZipArchive archive;
        try
        {
            archive = new ZipArchive(file, ZipArchiveMode.Read, leaveOpen: true);
        }
        catch (InvalidDataException e)
        {
            throw new InvalidDataException(
                file.Length == 0 ? "it is empty" : "it is cut off, or no backup of paxos. If it is compressed, unpack it first", e);
        }
        try
        {
            return new BackupFile(archive);
        }
        catch
        {
            archive.Dispose();
            throw;
        }
    }

    /// <summary>Reads everything, and compares all checksums.</summary>
    public void Check(CancellationToken ct = default)
    {
        var buffer = new byte[BufferBytes];
        foreach (var group in Contents.Groups)
        {
            using var snapshot = OpenGroup(group);
            while (snapshot.Read(buffer) > 0)
                ct.ThrowIfCancellationRequested();
        }
        foreach (var _ in ReadDecisions())
            ct.ThrowIfCancellationRequested();
    }

    /// <summary>Returns the state of a group, with its header.</summary>
    public SnapshotReader OpenGroup(string group) => new(Read(BackupContents.EntryOf(group)));

    /// <summary>Returns the unpacked size of a group's state.</summary>
    public long BytesOf(string group) => archive.GetEntry(BackupContents.EntryOf(group))?.Length ?? 0;

    public IEnumerable<(string Name, string Value)> ReadDecisions()
    {
        using var stream = new BufferedStream(new SnapshotReader(Read(BackupContents.DecisionsEntry)), BufferBytes);
        for (var count = 0; count < Contents.Decisions; count++)
            yield return Decode(stream);
        if (stream.ReadByte() >= 0)
            throw new InvalidDataException("it has more decisions than it should");
    }

    public void Dispose() => archive.Dispose();

    private static (string Name, string Value) Decode(Stream stream)
    {
        try
        {
            var reader = new CanonicalReader(SnapshotFrames.Read(stream));
            return (reader.Text(), reader.Text());
        }
        catch (Exception e) when (e is FormatException or EndOfStreamException)
        {
            throw new InvalidDataException("it does not have all decisions", e);
        }
    }

    private byte[] ReadChecksummed(string entry)
    {
        using var checksummed = new SnapshotReader(Read(entry));
        using var bytes = new MemoryStream();
        checksummed.CopyTo(bytes);
        return bytes.ToArray();
    }

    private byte[] ReadAll(string entry)
    {
        using var stream = Read(entry);
        var size = archive.GetEntry(entry)!.Length;
        if (size is < 0 or > MaxTextBytes)
            throw new InvalidDataException($"its {entry} is too large for a Paxos backup");
        var text = new byte[size];
        return text[..stream.ReadAtLeast(text, text.Length, throwOnEndOfStream: false)];
    }

    private Stream Read(string entry) =>
        archive.GetEntry(entry)?.Open() ?? throw new InvalidDataException($"it has no {entry}, so it is not a complete Paxos backup");
}
