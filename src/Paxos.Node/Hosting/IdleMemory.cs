namespace Paxos.Node.Hosting;

/// <summary>
/// Collects generation 0 while the node is quiet, so that new objects reuse its memory and the process does not grow. A library must not
/// collect its app's heap, so only the program <c>paxos node</c> uses this class.
/// </summary>
internal sealed class IdleMemory
{
    // In a cluster of three, an idle node allocates about 3 MiB between two checks.
    private const long QuietBytesPerCheck = 16 << 20;

    // A quiet node collects garbage after it has allocated this much.
    private const long MaxYoungBytes = 4 << 20;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    private long allocatedAtCheck;
    private long allocatedAtCollection;

    public static Timer Start()
    {
        var memory = new IdleMemory();
        return new Timer(_ => memory.CollectIfDue(), null, Interval, Interval);
    }

    /// <summary>Returns true if a collection is due.</summary>
    /// <param name="allocatedBytes">The bytes that the process has allocated since its start.</param>
    public bool Check(long allocatedBytes)
    {
        var isQuiet = allocatedBytes - allocatedAtCheck <= QuietBytesPerCheck;
        allocatedAtCheck = allocatedBytes;
        if (!isQuiet || allocatedBytes - allocatedAtCollection < MaxYoungBytes)
            return false;
        allocatedAtCollection = allocatedBytes;
        return true;
    }

    private void CollectIfDue()
    {
        if (Check(GC.GetTotalAllocatedBytes()))
            GC.Collect(0);
    }
}
