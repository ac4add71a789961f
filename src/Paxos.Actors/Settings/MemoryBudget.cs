namespace Paxos.Actors.Settings;

/// <summary>Fits the default sizes of buffers to the memory of this process.</summary>
internal static class MemoryBudget
{
    /// <summary>The memory of the machine, or the limit of the heap, which .NET derives from that of a container.</summary>
    public static long TotalBytes { get; } = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes;

    /// <summary>Returns the wanted number of bytes, or a share of the memory if that is less.</summary>
    public static long Share(long wanted, int divisor) => Math.Min(wanted, TotalBytes / divisor);
}
