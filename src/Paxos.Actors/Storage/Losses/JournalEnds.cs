using System.Buffers.Binary;
using System.IO.Hashing;
using System.Text;
using Paxos.Protocol;

namespace Paxos.Actors.Storage;

/// <summary>A record that the journal has confirmed.</summary>
internal sealed record JournalEnd(string PersistenceId, long Number);

/// <summary>
/// Keeps the last confirmed record of each role in the data directory, if the journal is elsewhere. Any plugin can then show whether it has
/// gone back in time. docs/reference/formats.md has the layout.
/// </summary>
/// <remarks>
/// Invariant: the file names only confirmed records. So no write waits for its sync. If it is missing, old or damaged, it proves less, but
/// it stops no node.
/// </remarks>
internal sealed class JournalEnds : IDisposable
{
    public const string Name = "journal-ends";

    // A checksum, a number, a length, and a persistence id of up to 255 characters.
    private const int SlotBytes = 1024;
    private const int IdAt = 18;

    private readonly Lock gate = new();
    private readonly string path;
    private readonly Dictionary<string, Slot> slots = new(StringComparer.Ordinal);
    private int nextSlot;
    private FileStream? file;
    private bool isDirty;
    private bool isNameDurable;
    private bool isDisposed;

    public JournalEnds(string directory, Incarnation owner)
    {
        path = Path.Combine(directory, Name);
        byte[] bytes = [];
        if (File.Exists(path))
            CleanUp.Try(() => bytes = File.ReadAllBytes(path));
        foreach (var slot in bytes.Chunk(SlotBytes))
        {
            if (Decode(slot) is { } end && end.PersistenceId.Contains($"/{owner}/", StringComparison.Ordinal))
                slots[end.PersistenceId] = new Slot(nextSlot, end) { KeptFrom = end.Number + 1 };
            nextSlot++;
        }
    }

    public IReadOnlyList<JournalEnd> All
    {
        get
        {
            lock (gate)
                return [.. slots.Values.Select(slot => slot.End)];
        }
    }

    /// <summary>The last record that was confirmed to this process, or null.</summary>
    public JournalEnd? Last { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); }

    /// <summary>Returns the actor's last confirmed record, or null if that is unknown.</summary>
    public JournalEnd? Of(string persistenceId)
    {
        lock (gate)
            return slots.GetValueOrDefault(persistenceId)?.End;
    }

    /// <summary>Returns false if its role may have deleted the record. That is unknown for the records of earlier processes.</summary>
    public bool IsKept(JournalEnd end)
    {
        lock (gate)
            return end.Number >= slots[end.PersistenceId].KeptFrom;
    }

    /// <summary>Called before a role may delete its records below this number.</summary>
    public void KeepFrom(string persistenceId, ulong number)
    {
        lock (gate)
        {
            if (slots.TryGetValue(persistenceId, out var slot))
                slot.KeptFrom = Math.Max(slot.KeptFrom, (long)number);
        }
    }

    /// <summary>Called after the journal has confirmed the record, before anybody hears of it.</summary>
    public void Advance(JournalEnd end)
    {
        lock (gate)
        {
            if (!slots.TryGetValue(end.PersistenceId, out var slot))
                slot = slots[end.PersistenceId] = new Slot(nextSlot++, end);
            Last = slot.End = end;
            // The record is durable all the same.
            if (!isDisposed)
                CleanUp.Try(() => Write(slot));
        }
    }

    /// <summary>Notes the last record that a role has read. An earlier release may have written it, or its answer was lost.</summary>
    public void OnRecovered(JournalEnd end)
    {
        lock (gate)
        {
            if (end.Number > (Of(end.PersistenceId)?.Number ?? 0))
                Advance(end);
        }
    }

    /// <summary>Limits what a power loss can take from the file. Only one thread may call it.</summary>
    /// <exception cref="IOException">The disk has failed.</exception>
    public void Sync()
    {
        if (!Interlocked.Exchange(ref isDirty, false))
            return;
        using var handle = File.OpenHandle(path, FileMode.Open, FileAccess.Write, FileShare.ReadWrite | FileShare.Delete);
        FileSync.Sync(handle, path);
        if (!isNameDurable)
            new DurableFile().SyncDirectory(Path.GetDirectoryName(path)!);
        isNameDurable = true;
    }

    public void Dispose()
    {
        lock (gate)
        {
            isDisposed = true;
            file?.Dispose();
        }
    }

    private static JournalEnd? Decode(ReadOnlySpan<byte> slot) =>
        slot.Length > IdAt && IdAt + BinaryPrimitives.ReadUInt16LittleEndian(slot[16..]) is var length && length <= slot.Length
        && BinaryPrimitives.ReadUInt64LittleEndian(slot) == XxHash3.HashToUInt64(slot[8..length])
            ? new JournalEnd(Encoding.UTF8.GetString(slot[IdAt..length]), BinaryPrimitives.ReadInt64LittleEndian(slot[8..]))
            : null;

    private void Write(Slot slot)
    {
        Span<byte> bytes = stackalloc byte[SlotBytes];
        var idBytes = Encoding.UTF8.GetBytes(slot.End.PersistenceId, bytes[IdAt..]);
        bytes = bytes[..(IdAt + idBytes)];
        BinaryPrimitives.WriteInt64LittleEndian(bytes[8..], slot.End.Number);
        BinaryPrimitives.WriteUInt16LittleEndian(bytes[16..], (ushort)idBytes);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes, XxHash3.HashToUInt64(bytes[8..]));
        file ??= PrivateFiles.Open(path, FileMode.OpenOrCreate, FileShare.ReadWrite | FileShare.Delete);
        file.Position = (long)slot.Index * SlotBytes;
        file.Write(bytes);
        isDirty = true;
    }

    private sealed class Slot(int index, JournalEnd end)
    {
        public int Index => index;

        public JournalEnd End { get; set; } = end;

        public long KeptFrom { get; set; }
    }
}
