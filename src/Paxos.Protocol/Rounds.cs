namespace Paxos.Protocol;

/// <summary>The node may have issued all rounds up to this one.</summary>
internal sealed record RoundsReserved(ulong Through) : Event
{
    public override string ToString() => $"RoundsReserved({Through})";
}

/// <summary>
/// Issues rounds to all proposers of a node, and never the same one twice ("Paxos Made Simple", section 2.5). One write reserves a block of
/// rounds. After a restart, the node begins after the last reserved block.
/// </summary>
internal sealed class Rounds
{
    private readonly ulong block;
    private ulong issued;
    private ulong reserved;

    /// <param name="block">The number of rounds that one write reserves, 1 or more.</param>
    public Rounds(int block = 1)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(block, 1);
        this.block = (ulong)block;
    }

    public RoundsReserved Reservation => new(reserved);

    /// <summary>
    /// Returns a round that is higher than all issued ones and than <paramref name="above"/>. Use the round only when the earlier effects
    /// are durable.
    /// </summary>
    public ulong Next(ulong above, Effects effects)
    {
        issued = Math.Max(issued, above) + 1;
        if (issued > reserved)
        {
            reserved = issued + (block - 1);
            effects.Persist(new RoundsReserved(reserved));
        }
        return issued;
    }

    /// <summary>Makes all later rounds higher than this one.</summary>
    public void Skip(ulong round) => issued = Math.Max(issued, round);

    public void Recover(RoundsReserved reservation)
    {
        reserved = Math.Max(reserved, reservation.Through);
        issued = reserved;
    }

    public void Write(CanonicalWriter writer)
    {
        writer.Number(issued);
        writer.Number(reserved);
    }

    public void Read(ref CanonicalReader reader)
    {
        issued = reader.Number();
        reserved = reader.Number();
    }
}
