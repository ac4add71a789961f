namespace Paxos.Protocol.Log;

/// <summary>Decides when a learner's next snapshot is due, and how many entries the log keeps before it.</summary>
internal sealed class SnapshotSchedule(LogOptions options)
{
    // The slot of the last snapshot that was requested or restored, and the bytes of the entries since then.
    private ulong lastSlot;
    private long bytesSince;

    // The average size of an entry before that snapshot. 1 or more.
    private long bytesPerSlot = 1;

    /// <summary>The size of the last snapshot, which another node may have written.</summary>
    public long LastBytes { private get; set; }

    public void BeginAt(ulong slot) => (lastSlot, bytesSince) = (slot, 0);

    public void OnApplied(Entry entry) => bytesSince += entry.Size;

    public void OnRequested(ulong slot)
    {
        if (slot > lastSlot)
            bytesPerSlot = Math.Max(1, bytesSince / (long)(slot - lastSlot));
        BeginAt(slot);
    }

    public void OnFailed() => LastBytes = Math.Min(LastBytes, options.SnapshotEveryBytes);

    public bool IsDue(ulong appliedThrough)
    {
        Assertion.Holds(appliedThrough >= lastSlot, Assertion.ChosenStaysChosen, "The learner is behind its own snapshot.");
        var slots = appliedThrough - lastSlot;
        return slots >= (ulong)Stretched(options.SnapshotEverySlots, LastBytes / LogOptions.SlotBytes)
            || bytesSince >= Stretched(options.SnapshotEveryBytes, LastBytes)
            || (slots >= (ulong)options.SnapshotSoonestSlots && bytesSince >= LastBytes);
    }

    /// <summary>
    /// Another node may have just received the previous snapshot, so the log keeps the entries since then. If these are few and small, it
    /// keeps more.
    /// </summary>
    public ulong Retained(ulong sinceLast)
    {
        var little = Math.Min((ulong)options.SnapshotSoonestSlots, (ulong)(Math.Max(options.RetainBytes, LastBytes) / bytesPerSlot));
        return Math.Min((ulong)options.RetainSlots, Math.Max(little, sinceLast));
    }

    // A large snapshot is expensive, so the next one waits until the log has grown by as much.
    private static long Stretched(long every, long worth) =>
        worth / LogOptions.MaxStretch >= every ? every * LogOptions.MaxStretch : Math.Max(every, worth);

    public void Write(CanonicalWriter writer)
    {
        writer.Number(lastSlot);
        writer.Number((ulong)bytesSince);
        writer.Number((ulong)bytesPerSlot);
        writer.Number((ulong)LastBytes);
    }

    public void Read(ref CanonicalReader reader)
    {
        lastSlot = reader.Number();
        bytesSince = (long)reader.Number();
        bytesPerSlot = (long)reader.Number();
        LastBytes = (long)reader.Number();
    }
}
