using Paxos.ZooKeeper.Records;

namespace Paxos.ZooKeeper.Tree;

/// <summary>
/// Joins the batches that pass through the log in parts, because a request is larger than a command may be. So large requests need no
/// larger messages between the nodes. Each session has at most one incomplete batch.
/// </summary>
internal sealed class LargeBatches
{
    /// <summary>A larger command is split. It has room for a request of 1 MiB and the users of its connection.</summary>
    public const int MaxCommandBytes = (1024 + 16) * 1024;

    private const int PartBytes = 1024 * 1024;

    private readonly SortedDictionary<long, List<BatchPart>> bySession = [];

    public long Bytes { get; private set; }

    /// <summary>The parts of all incomplete batches, in an order in which <see cref="Add"/> takes them.</summary>
    public IEnumerable<BatchPart> Parts => bySession.Values.SelectMany(parts => parts);

    /// <param name="encoded">The batch as it is written.</param>
    public static IEnumerable<BatchPart> Split(RequestBatch batch, ReadOnlyMemory<byte> encoded)
    {
        for (var offset = 0; offset < encoded.Length; offset += PartBytes)
        {
            var bytes = encoded.Slice(offset, Math.Min(PartBytes, encoded.Length - offset));
            yield return new BatchPart(batch.Session, batch.Attachment, batch.Number, offset, encoded.Length, bytes.ToArray());
        }
    }

    /// <summary>Returns the encoded batch if this is its last part. A part that does not follow the previous one ends the batch.</summary>
    public byte[]? Add(BatchPart part)
    {
        var bytes = part.Bytes ?? throw new FormatException("A part has no bytes.");
        var isNext = bySession.TryGetValue(part.Session, out var parts)
            && parts[^1] is var last
            && (last.Number, last.Offset + last.Bytes!.Length) == (part.Number, part.Offset);
        if (!isNext)
        {
            Remove(part.Session);
            if (part.Offset != 0)
                return null;
            bySession.Add(part.Session, parts = []);
        }
        parts!.Add(part);
        Bytes += bytes.Length;
        if (part.Offset + bytes.Length < part.Total)
            return null;
        var whole = new byte[part.Offset + bytes.Length];
        foreach (var each in parts)
            each.Bytes.CopyTo(whole.AsSpan(each.Offset));
        Remove(part.Session);
        return whole;
    }

    public void Remove(long session)
    {
        if (bySession.Remove(session, out var parts))
            Bytes -= parts.Sum(part => (long)part.Bytes!.Length);
    }

    public void Clear()
    {
        bySession.Clear();
        Bytes = 0;
    }
}
