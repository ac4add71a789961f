using System.Globalization;

namespace Paxos.Actors;

/// <summary>Explains that the data of a restore or a recovery does not fit into the heap.</summary>
internal static class MemoryShortage
{
    public static long HeapBytes => GC.GetGCMemoryInfo().TotalAvailableMemoryBytes;

    public static bool IsCauseOf(Exception? failure) =>
        failure is OutOfMemoryException || (failure is not null && IsCauseOf(failure.InnerException));

    public static IOException Refusal(Exception? cause = null) => new(
        string.Create(CultureInfo.InvariantCulture, $"The data needs more memory than the {HeapBytes >> 20} MiB that this process ")
        + "may use. Give it as much memory as a node of the old cluster had: raise the container's limit or DOTNET_GCHeapHardLimit, "
        + "or use a larger machine. Nothing was changed.",
        cause);
}
