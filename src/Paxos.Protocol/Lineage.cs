namespace Paxos.Protocol;

/// <summary>Says which clusters descend from one founding, and in which order. Only a later cluster of its lineage stops a node.</summary>
/// <param name="Id">Drawn at the founding, and kept by a cluster that replaces it. 0: an earlier version has recorded none.</param>
/// <param name="Floor">See <see cref="Succession.Floor"/>. 0: the cluster began empty.</param>
internal readonly record struct Lineage(ulong Id, ulong Floor)
{
    // Such a cluster may descend from any other one.
    private bool HasUnknownOrigin => Id == 0 && Floor > 0;

    public bool IsUnrelatedTo(Lineage other) => Id != other.Id && !HasUnknownOrigin && !other.HasUnknownOrigin;

    /// <summary>Returns true if this cluster has replaced the other one. Of two restores of one backup, the later one counts.</summary>
    public bool Succeeds(Lineage other) => Floor > other.Floor && !IsUnrelatedTo(other);
}
