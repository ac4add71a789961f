namespace Paxos.Node.Hosting;

/// <summary>
/// Returns unused memory to the operating system while the node is quiet. .NET does that only during collections, and a quiet node causes
/// none for minutes. A library must not collect its app's heap, so only the program <c>paxos node</c> uses this class.
/// </summary>
internal sealed class IdleMemory
{
    // A collection that compacts stops all threads. For this heap, that takes a small part of the time after which peers suspect a node.
    private const long MaxHeapBytes = 64 << 20;

    // In a cluster of three, an idle node allocates about 3 MiB between two looks.
    private const long QuietBytesPerLook = 16 << 20;
    private const long YoungBytes = 4 << 20;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    // These two count the bytes that the process has allocated.
    private long atLastLook;
    private long atLastCollection;
    private bool hadLoad = true;

    public enum Collection
    {
        None,

        /// <summary>New objects then reuse the same pages, instead of touching as many as the processor's cache holds.</summary>
        Young,

        /// <summary>Follows a load, or the start.</summary>
        Whole,
    }

    public static Timer Start()
    {
        var memory = new IdleMemory();
        return new Timer(_ => Collect(memory.Look(GC.GetTotalAllocatedBytes())), null, Interval, Interval);
    }

    /// <summary>Returns the collection that is due.</summary>
    public Collection Look(long allocatedBytes)
    {
        (var recent, atLastLook) = (allocatedBytes - atLastLook, allocatedBytes);
        if (recent > QuietBytesPerLook)
        {
            hadLoad = true;
            return Collection.None;
        }
        if (allocatedBytes - atLastCollection < YoungBytes)
            return Collection.None;
        atLastCollection = allocatedBytes;
        (var due, hadLoad) = (hadLoad ? Collection.Whole : Collection.Young, false);
        return due;
    }

    private static void Collect(Collection due)
    {
        if (due == Collection.None)
            return;
        GC.Collect(0);
        if (due == Collection.Whole && GC.GetTotalMemory(forceFullCollection: false) <= MaxHeapBytes)
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
    }
}
