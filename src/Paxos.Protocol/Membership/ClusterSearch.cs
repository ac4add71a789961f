namespace Paxos.Protocol;

/// <summary>
/// Decides whether an empty node joins a cluster or founds one (<c>paxos.auto-join</c>). One Hello from a member rules out founding for the
/// life of the process. Founding itself is the work of <see cref="Formation"/>, and needs every founder.
/// </summary>
internal sealed class ClusterSearch(Member self)
{
    // The nodes whose last Hello had a genesis that does not name this node. They never adopt another one.
    private readonly SortedSet<NodeId> bound = [];
    private Member foundAt;

    /// <summary>The host sets this when all nodes that it can find have had the time to answer.</summary>
    public bool HasAskedEveryone { get; set; }

    /// <summary>The newest configuration that a member has shown. Null: no member has answered.</summary>
    public Configuration? Found { get; private set; }

    /// <summary>Members of two different clusters that have both answered, or null.</summary>
    public (Member First, Member Second)? Rivals { get; private set; }

    /// <summary>The nodes that began to found a cluster without this data directory, and have not seen it open.</summary>
    public IReadOnlyCollection<NodeId> Bound => bound;

    public bool MayFound => HasAskedEveryone && Found is null && bound.Count == 0;

    public bool MayApply => Found is not null && Rivals is null;

    public void Hear(Member from, Hello hello)
    {
        if (hello is { IsOpen: false, Genesis: { } genesis } && !genesis.Names(self))
            bound.Add(from.Id);
        else
            bound.Remove(from.Id);
        if (!hello.IsOpen || (hello.Current ?? hello.Genesis) is not { } theirs)
            return;
        if (Found is null || theirs.Succession.Floor > Found.Succession.Floor)
            (Found, foundAt, Rivals) = (theirs, from, null);
        else if (theirs.IsUnrelatedTo(Found))
            Rivals ??= (foundAt, from);
        else if (theirs.Succession == Found.Succession && theirs.Epoch > Found.Epoch)
            Found = theirs;
    }
}
