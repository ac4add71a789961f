namespace Paxos.Actors.ClientWire;

/// <summary>Combines waiting items into one message, up to a maximum size.</summary>
internal static class Batches
{
    /// <summary>Far below the smallest frame size that a node accepts, and small enough not to delay the heartbeats that follow.</summary>
    public const int MaxBytes = 256 * 1024;

    /// <summary>
    /// Removes the first items from the queue and returns them. They have at most <see cref="MaxBytes"/>, unless a single item is larger.
    /// Returns an empty list if nothing waits.
    /// </summary>
    public static List<T> Next<T>(Queue<T> waiting, Func<T, int> sizeOf)
    {
        var batch = new List<T>();
        var bytes = 0;
        while (waiting.TryPeek(out var item))
        {
            bytes += sizeOf(item);
            if (batch.Count > 0 && bytes > MaxBytes)
                break;
            batch.Add(waiting.Dequeue());
        }
        return batch;
    }
}
