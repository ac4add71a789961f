using Paxos.Actors.Wire;

namespace Paxos.Actors.Storage;

/// <summary>Checks that the journal has all records of an actor that are still needed.</summary>
internal sealed class RecordSequence
{
    /// <summary>The first record, or 0.</summary>
    public long First { get; private set; }

    /// <summary>The last record, or 0.</summary>
    public long Last { get; private set; }

    /// <summary>Records before this number may be missing.</summary>
    public ulong KeptFrom { get; private set; } = 1;

    /// <summary>The first missing record, or 0.</summary>
    public long Missing { get; private set; }

    /// <summary>Adds the next record. Returns the damage if there is a gap before it.</summary>
    public DamagedRecordException? Add(long number)
    {
        if (First == 0)
            First = number;
        else if (number != Last + 1)
            return Lacks(Last + 1, $"record {Last + 1} is missing before it");
        Last = number;
        return null;
    }

    /// <summary>The journal says that earlier records are not needed (<see cref="JournalKept"/>).</summary>
    public void Keep(ulong from) => KeptFrom = Math.Max(KeptFrom, from);

    /// <summary>All records were read. Returns the damage if the first or the last ones are missing.</summary>
    /// <param name="highest">The highest number that the journal has ever given to a record of this actor.</param>
    public DamagedRecordException? End(long highest)
    {
        if (highest != Last)
            return Lacks(Last + 1, $"the journal's highest number is {highest}, but the last record has the number {Last}");
        return (ulong)First > KeptFrom
            ? Lacks((long)KeptFrom, $"the journal begins with record {First}, but none says that earlier ones are not needed")
            : null;
    }

    private DamagedRecordException Lacks(long number, string what)
    {
        Missing = number;
        return new DamagedRecordException(what);
    }
}
