using System.Runtime.InteropServices;

namespace Paxos.Actors.State;

/// <summary>
/// Adds up the entries that the logs of all groups hold on this node. From half of the limit, the long logs are compacted. At the limit,
/// they take no more entries until that is done. Any thread may use it.
/// </summary>
/// <remarks>
/// The journal has the same entries, so the limit also holds when the node replays them. Entries that stay for a node that gets a
/// snapshot are <em>pinned</em>, and have a limit of their own.
/// </remarks>
internal sealed class LogMemory(long maxBytes, long maxPinnedBytes)
{
    // The objects of a slot, without its entry.
    private const int SlotBytes = 128;

    // Compaction keeps the newest quarter of a log, so that a node that is a little behind needs no snapshot.
    private const int KeptDivisor = 4;

    private readonly Lock gate = new();
    private readonly List<Part> parts = [];
    private long bytes;
    private long pinnedBytes;

    /// <summary>Without the pinned entries.</summary>
    public long Bytes => Volatile.Read(ref bytes);

    private long MaxBytes => maxBytes;

    private long MaxPinnedBytes => maxPinnedBytes;

    private long CompactAt => maxBytes / 2;

    // All logs below this length have at most a quarter of the limit together, which leaves room for one busy group.
    private long LongBytes => CompactAt / 2 / Math.Max(1, parts.Count);

    /// <summary>Adds the log of a group. A node does this for all its groups before it starts the first.</summary>
    public Part NewPart()
    {
        parts.Add(new Part(this));
        return parts[^1];
    }

    /// <summary>The log of one group.</summary>
    internal sealed class Part(LogMemory all)
    {
        private readonly List<(ulong Slot, int Bytes)> entries = [];
        private long entryBytes;
        private long transitBytes;
        private long pinned;
        private long counted;
        private volatile Action? onLong;
        private volatile bool isCompacting;

        /// <summary>Called if other groups have made this log too long. It must not block.</summary>
        public Action? OnLong { set => onLong = value; }

        /// <summary>True while a snapshot of the group is written.</summary>
        public bool IsCompacting { get => isCompacting; set => isCompacting = value; }

        public bool IsLong => all.Bytes > all.CompactAt && Volatile.Read(ref counted) > all.LongBytes;

        /// <summary>
        /// True if the log must take no more entries. A short log is never full, so a busy group does not stop the others.
        /// </summary>
        public bool IsFull => all.Bytes > all.MaxBytes && Volatile.Read(ref counted) > all.LongBytes;

        /// <summary>The size up to which this group may pin entries.</summary>
        public long RoomToPin => all.MaxPinnedBytes - (Volatile.Read(ref all.pinnedBytes) - Volatile.Read(ref pinned));

        public void Add(ulong slot, int size) => Change((slot, size), static (part, entry) =>
        {
            part.entries.Add((entry.slot, entry.size + SlotBytes));
            part.entryBytes += entry.size + SlotBytes;
        });

        /// <summary>Counts copies of entries that wait in a mailbox or for the disk. A negative number releases them.</summary>
        public void AddTransit(long change) =>
            Change(change, static (part, change) => part.transitBytes = Math.Max(0, part.transitBytes + change));

        public void Trim(ulong through) => Change(through, static (part, through) =>
        {
            part.entries.RemoveAll(entry => entry.Slot <= through);
            part.entryBytes = part.entries.Sum(entry => (long)entry.Bytes);
        });

        public void Pin(long size) => Change(size, static (part, size) => part.SetPinned(size));

        /// <summary>The role that stores the log has stopped, or starts again from its journal.</summary>
        public void Clear() => Change(0, static (part, _) =>
        {
            part.entries.Clear();
            (part.entryBytes, part.transitBytes) = (0, 0);
        });

        /// <summary>Returns the slot up to which the log should be trimmed, or 0 if that would not be worth a snapshot.</summary>
        /// <param name="last">The last slot that may be trimmed.</param>
        public ulong CompactThrough(ulong last)
        {
            lock (all.gate)
            {
                var free = 0L;
                foreach (var entry in CollectionsMarshal.AsSpan(entries))
                    free += entry.Slot <= last ? entry.Bytes : 0;
                if (free <= counted / KeptDivisor)
                    return 0;
                var kept = 0L;
                for (var i = entries.Count - 1; ; i--)
                {
                    if (entries[i].Slot <= last && (kept += entries[i].Bytes) > free / KeptDivisor)
                        return entries[i].Slot;
                }
            }
        }

        private void SetPinned(long size)
        {
            Volatile.Write(ref all.pinnedBytes, all.pinnedBytes + size - pinned);
            Volatile.Write(ref pinned, size);
        }

        private void Change<T>(T argument, Action<Part, T> change)
        {
            bool hasCrossed;
            lock (all.gate)
            {
                change(this, argument);
                var next = Math.Max(0, entryBytes - pinned) + transitBytes;
                hasCrossed = all.bytes <= all.CompactAt && all.bytes + next - counted > all.CompactAt;
                Volatile.Write(ref all.bytes, all.bytes + next - counted);
                Volatile.Write(ref counted, next);
            }
            if (!hasCrossed)
                return;
            // A busy group checks its log after each slot, but an idle one must be told.
            foreach (var part in all.parts)
            {
                if (part.IsLong)
                    part.onLong?.Invoke();
            }
        }
    }
}
