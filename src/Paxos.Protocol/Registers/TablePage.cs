namespace Paxos.Protocol.Registers;

/// <summary>Adjacent registers of a <see cref="RegisterTable"/>, with their size and their earliest deadline.</summary>
internal sealed class TablePage
{
    /// <summary>The order in which registers expire. It does not depend on the pages, which differ between replicas.</summary>
    public static readonly Comparer<StoredRegister> ByDue = Comparer<StoredRegister>.Create((left, right) =>
        left.DueMs.CompareTo(right.DueMs) is not 0 and var order ? order : left.Key.SequenceCompareTo(right.Key));

    private readonly ulong generation;

    public TablePage(List<StoredRegister> registers, ulong generation)
    {
        (Registers, this.generation) = (registers, generation);
        SizeBytes = registers.Sum(register => register.SizeBytes);
        MayHaveSessions = registers.Exists(register => register.Session != 0);
        FindEarliest();
    }

    private TablePage(TablePage original, ulong generation)
    {
        (Registers, this.generation) = ([.. original.Registers], generation);
        (SizeBytes, Earliest, MayHaveSessions) = (original.SizeBytes, original.Earliest, original.MayHaveSessions);
    }

    public List<StoredRegister> Registers { get; }

    public long SizeBytes { get; private set; }

    /// <summary>False: no register belongs to a session.</summary>
    public bool MayHaveSessions { get; private set; }

    /// <summary>Null: no register has a time to live.</summary>
    public StoredRegister? Earliest { get; private set; }

    /// <summary>Returns this page, or a copy if a view of an earlier generation may share it.</summary>
    public TablePage WritableIn(ulong current) => current == generation ? this : new TablePage(this, current);

    /// <param name="old">Null: the register is inserted.</param>
    /// <param name="next">Null: the register is removed.</param>
    public void Change(int index, StoredRegister? old, StoredRegister? next)
    {
        if (next is not { } register)
            Registers.RemoveAt(index);
        else if (old is null)
            Registers.Insert(index, register);
        else
            Registers[index] = register;
        SizeBytes += (next?.SizeBytes ?? 0) - (old?.SizeBytes ?? 0);
        MayHaveSessions |= next is { Session: not 0 };
        if (old is not null && old == Earliest)
            FindEarliest();
        else if (next is { DueMs: not ulong.MaxValue } expiring && (Earliest is not { } earliest || ByDue.Compare(expiring, earliest) < 0))
            Earliest = expiring;
    }

    private void FindEarliest()
    {
        Earliest = null;
        var earliestMs = ulong.MaxValue;
        foreach (var register in Registers)
        {
            if (register.DueMs < earliestMs)
                (Earliest, earliestMs) = (register, register.DueMs);
        }
    }
}
