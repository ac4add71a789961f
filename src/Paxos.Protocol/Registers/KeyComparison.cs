namespace Paxos.Protocol.Registers;

/// <summary>The numbers are stored in the log, and must never change.</summary>
internal enum Relation
{
    Equal = 0,
    NotEqual = 1,
    Less = 2,
    Greater = 3,
}

/// <summary>A condition of a transaction. The register is on the left side of the relation.</summary>
/// <param name="Version">An absent key has version 0.</param>
/// <param name="Value">If not null, the values are compared bytewise. As in etcd, no such comparison holds for an absent key.</param>
internal readonly record struct KeyComparison(string Key, Relation Relation, ulong Version, Value? Value = null)
{
    public bool HoldsFor(StoredRegister? register) => Value is { } value
        ? register is { } present && Accepts(present.Value.Bytes.Span.SequenceCompareTo(value.Bytes.Span))
        : Accepts((register?.Version ?? 0).CompareTo(Version));

    private bool Accepts(int order) => Relation switch
    {
        Relation.Equal => order == 0,
        Relation.NotEqual => order != 0,
        Relation.Less => order < 0,
        _ => order > 0,
    };
}
