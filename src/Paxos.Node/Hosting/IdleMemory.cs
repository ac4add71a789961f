using System.Diagnostics;

namespace Paxos.Node.Hosting;

/// <summary>
/// Returns unused memory to the operating system while the node is quiet. .NET does that only during collections, and a quiet node causes
/// none for minutes. A library must not collect its app's heap, so only the program <c>paxos node</c> uses this class.
/// </summary>
internal sealed class IdleMemory
{
    // Compacting a larger heap takes too long, even if it has few objects.
    private const long MaxHeapBytes = 256 << 20;

    // In a cluster of three, an idle node allocates about 3 MiB between two checks.
    private const long QuietBytesPerCheck = 16 << 20;

    // A quiet node collects garbage after it has allocated this much.
    private const long MaxYoungBytes = 4 << 20;

    // Bursts of load cause at most one whole collection in a minute.
    private const int ChecksPerWhole = 12;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    // A fifth of the failure detector's default timeout.
    private static readonly TimeSpan MaxTrial = TimeSpan.FromMilliseconds(100);

    private long allocatedAtCheck;
    private long allocatedAtCollection;
    private long checks;
    private long nextWhole;

    // The start counts as a load.
    private bool hadLoad = true;

    public enum Collection
    {
        None,

        /// <summary>Collects generation 0, so that new objects reuse its memory and the process does not grow.</summary>
        Young,

        /// <summary>Collects all generations, and compacts the heap if the pause will be short.</summary>
        Whole,
    }

    // Grows when a collection of all generations has ended. .NET collects a tiny heap in the foreground.
    private static long LastWhole =>
        Math.Max(GC.GetGCMemoryInfo(GCKind.Background).Index, GC.GetGCMemoryInfo(GCKind.FullBlocking).Index);

    public static Timer Start()
    {
        var memory = new IdleMemory();
        return new Timer(_ => Collect(memory.Check(GC.GetTotalAllocatedBytes(), GC.GetTotalMemory(false))), null, Interval, Interval);
    }

    /// <summary>Returns the collection that is due.</summary>
    /// <param name="allocatedBytes">The bytes that the process has allocated since its start.</param>
    /// <param name="heapBytes">The size of the heap, including dead objects.</param>
    public Collection Check(long allocatedBytes, long heapBytes)
    {
        var isQuiet = allocatedBytes - allocatedAtCheck <= QuietBytesPerCheck;
        (allocatedAtCheck, hadLoad) = (allocatedBytes, hadLoad || !isQuiet);
        checks++;
        if (!isQuiet || allocatedBytes - allocatedAtCollection < MaxYoungBytes)
            return Collection.None;
        allocatedAtCollection = allocatedBytes;
        if (!hadLoad || checks < nextWhole || heapBytes > MaxHeapBytes)
            return Collection.Young;
        (hadLoad, nextWhole) = (false, checks + ChecksPerWhole);
        return Collection.Whole;
    }

    private static void Collect(Collection due)
    {
        if (due == Collection.Young)
            GC.Collect(0);
        else if (due == Collection.Whole && CollectsQuickly())
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
    }

    // Only a compaction returns all free pages, but it stops all threads. A collection in the background visits the same objects, so it
    // shows how long that pause would be with this heap and the CPU time that the node gets.
    private static bool CollectsQuickly()
    {
        var (before, began) = (LastWhole, Stopwatch.GetTimestamp());
        GC.Collect(GC.MaxGeneration, GCCollectionMode.Forced, blocking: false);
        // No method of GC waits for a background collection with a timeout, so this loop polls.
        while (LastWhole == before && Stopwatch.GetElapsedTime(began) < MaxTrial)
            Thread.Sleep(MaxTrial / 20);
        return Stopwatch.GetElapsedTime(began) < MaxTrial;
    }
}
