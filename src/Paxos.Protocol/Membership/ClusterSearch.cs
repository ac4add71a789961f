namespace Paxos.Protocol.Membership;

/// <summary>
/// Decides whether an empty node joins a cluster or founds one (<c>paxos.auto-join</c>). One Hello from a member rules out founding for
/// good. Founding itself is the work of <see cref="Formation"/>, and needs an order and every founder.
/// </summary>
internal sealed class ClusterSearch(Member self)
{
    /// <summary>The limit for discovered addresses, and for the nodes of which a node keeps track although they are not members.</summary>
    public const int MaxNodes = 256;

    // The nodes whose last Hello had a genesis that does not name this node. They never adopt another one.
    private readonly SortedSet<NodeId> withOtherGenesis = [];
    private Member shownBy;

    /// <summary>The newest configuration that a member has shown. Null: no member has answered.</summary>
    public Configuration? Existing { get; private set; }

    /// <summary>If two different clusters have answered, one member of each. Otherwise null.</summary>
    public (Member First, Member Second)? Rivals { get; private set; }

    /// <summary>The nodes that began to found a cluster without this data directory, and have not seen it open.</summary>
    public IReadOnlyCollection<NodeId> WithOtherGenesis => withOtherGenesis;

    public bool MayFound => Existing is null && withOtherGenesis.Count == 0;

    public bool MayApply => Existing is not null && Rivals is null;

    public void Hear(Member from, Hello hello)
    {
        if (hello is { IsOpen: false, Genesis: { } genesis } && !genesis.Names(self))
            withOtherGenesis.Add(from.Id);
        else
            withOtherGenesis.Remove(from.Id);
        if (!hello.IsOpen || (hello.Current ?? hello.Genesis) is not { } theirs)
            return;
        if (Existing is null || theirs.Lineage.Succeeds(Existing.Lineage))
            (Existing, shownBy, Rivals) = (theirs, from, null);
        else if (theirs.IsUnrelatedTo(Existing))
            Rivals ??= (shownBy, from);
        else if (theirs.Succession == Existing.Succession && theirs.Epoch > Existing.Epoch)
            Existing = theirs;
    }
}
