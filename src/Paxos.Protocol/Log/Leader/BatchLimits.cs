namespace Paxos.Protocol.Log;

/// <summary>
/// The limits in bytes under which the commands of a batch are applied. They travel with the batch, so replicas agree even while their
/// settings differ.
/// </summary>
/// <param name="StateBytes">The commands may not grow the state beyond this. 0: there is no limit.</param>
/// <param name="KeyBytes">The leader's <see cref="LogSettings.IdempotencyMaxBytes"/>. 0: that of the replica.</param>
/// <param name="ResultBytes">The leader's <see cref="LogSettings.SessionResultsBytes"/>. 0: that of the replica.</param>
/// <param name="KeyCapacity">
/// The limit for <see cref="IdempotencyKeys.UserKeys"/>. 0: as many hashes as fit into the memory of the results.
/// </param>
internal readonly record struct BatchLimits(long StateBytes, long KeyBytes = 0, long ResultBytes = 0, long KeyCapacity = 0)
{
    /// <summary>The lowest capacity that is derived from the memory.</summary>
    public const long MinKeys = 1000;

    /// <summary>Writes nothing if there are no limits. They come last in a batch, because earlier versions ignore trailing bytes.</summary>
    public void Write(CanonicalWriter writer)
    {
        if (this == default)
            return;
        writer.Number((ulong)StateBytes);
        writer.Number((ulong)KeyBytes);
        writer.Number((ulong)ResultBytes);
        if (KeyCapacity > 0)
            writer.Number((ulong)KeyCapacity);
    }

    public static BatchLimits Read(ref CanonicalReader reader) =>
        new(ReadOne(ref reader), ReadOne(ref reader), ReadOne(ref reader), ReadOne(ref reader));

    private static long ReadOne(ref CanonicalReader reader) => reader.Remaining > 0 ? (long)Math.Min(reader.Number(), long.MaxValue) : 0;
}
