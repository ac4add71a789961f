using System.Buffers.Binary;

namespace Paxos.Actors.Storage;

/// <summary>A bitmap for 4,096 consecutive positions of a store. A set bit means that the position has no row.</summary>
/// <param name="content">The number of the block, and then the bits.</param>
internal sealed class GapBitmap(byte[] content)
{
    public const int Positions = 4096;
    public const int Bytes = sizeof(ulong) + (Positions / 8);

    public byte[] Content => content;

    public ulong Block { get; } = BinaryPrimitives.ReadUInt64LittleEndian(content);

    /// <summary>All positions of the block.</summary>
    public Gap Span => new(Block * Positions, (Block + 1) * Positions);

    public static ulong BlockOf(ulong position) => (position - 1) / Positions;

    public static GapBitmap Empty(ulong block)
    {
        var content = new byte[Bytes];
        BinaryPrimitives.WriteUInt64LittleEndian(content, block);
        return new GapBitmap(content);
    }

    /// <summary>Adds the part of the gap that is in this block, and returns how many of its positions are new.</summary>
    public ulong Add(Gap gap)
    {
        var added = 0UL;
        for (var position = Math.Max(gap.After, Span.After) + 1; position <= Math.Min(gap.Last, Span.Last); position++)
        {
            added += Has(position) ? 0UL : 1;
            content[IndexOf(position)] |= MaskOf(position);
        }
        return added;
    }

    /// <summary>Returns the gap from this position on, or null.</summary>
    public Gap? From(ulong position)
    {
        var last = position - 1;
        while (Has(last + 1))
            last++;
        return last >= position ? new Gap(position - 1, last) : null;
    }

    public IEnumerable<Gap> Gaps()
    {
        for (var position = Span.After + 1; position <= Span.Last; position++)
        {
            if (From(position) is not { } gap)
                continue;
            yield return gap;
            position = gap.Last;
        }
    }

    private bool Has(ulong position) => BlockOf(position) == Block && (content[IndexOf(position)] & MaskOf(position)) != 0;

    private static int IndexOf(ulong position) => sizeof(ulong) + (int)((position - 1) % Positions / 8);

    private static byte MaskOf(ulong position) => (byte)(1 << (int)((position - 1) % 8));
}
