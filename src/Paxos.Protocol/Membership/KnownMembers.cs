namespace Paxos.Protocol.Membership;

/// <summary>Follows the configurations of a cluster, from the one that adds this node to the one that removes it.</summary>
internal sealed class KnownMembers(Member self)
{
    // The voters that have shown a configuration without this node.
    private readonly HashSet<NodeId> removedBy = [];
    private IReadOnlyList<Configuration> inForce = [];
    private Configuration? newestWithout;
    private uint writtenEpoch;

    /// <summary>The newest configuration that a member has shown while this node waits to be added.</summary>
    public Configuration? Shown { get; private set; }

    /// <summary>The configuration that this node is to adopt as its genesis.</summary>
    public Configuration? Offered { get; set; }

    /// <summary>The first configuration that this node has adopted. Its epoch is above 1 if the node joined later.</summary>
    public Configuration? Genesis { get; set; }

    /// <summary>The newest configuration that names this node, if it is not the genesis.</summary>
    public Configuration? Later { get; private set; }

    /// <summary>The newest known configuration that names this node.</summary>
    public Configuration? Current => Later ?? Genesis;

    /// <summary>The newest known configuration, even if it does not name this node.</summary>
    public Configuration? Newest => newestWithout is { } without && without.Epoch > Current!.Epoch ? without : Current;

    /// <summary>The configuration that the journal still lacks, or null.</summary>
    public Configuration? Unwritten => Later?.Epoch > writtenEpoch ? Later : null;

    /// <summary>True if self-healing has removed this node. The node keeps its data, and asks to be added again.</summary>
    public bool IsEvicted => Newest?.Healing.Evicted.Contains(self) == true;

    /// <summary>
    /// The members of the newest configuration, and of those that a group of this node still has in force. A group that lags needs them.
    /// </summary>
    public IEnumerable<Member> Listened => Current is not { } current
        ? []
        : InForce.Append(current)
            .OrderByDescending(configuration => configuration.Epoch)
            .SelectMany(configuration => configuration.Voters.Concat(configuration.Learners))
            .DistinctBy(member => member.Id);

    private IReadOnlyList<Configuration> InForce => inForce.Count > 0 ? inForce : [Genesis!];

    /// <summary>
    /// Returns the epoch to send with a <see cref="Hello"/>. While a group still counts the vote of a removed node, that node gets an older
    /// epoch, so that it does not stop yet.
    /// </summary>
    public uint OpenEpochFor(NodeId peer, uint openEpoch) =>
        Current is null || Current.Find(peer) is not null ? openEpoch : Math.Min(openEpoch, InForce[0].VoterEpoch);

    /// <summary>A member has shown its configuration while this node waits to be added.</summary>
    public void OnShown(Configuration theirs)
    {
        if (theirs.Names(self) && theirs.Epoch > (Offered?.Epoch ?? 0))
            Offered = theirs;
        if (theirs.Epoch > (Shown?.Epoch ?? 0) || theirs.Succession != Shown?.Succession)
            Shown = theirs;
    }

    public void OnWritten(Configuration known)
    {
        writtenEpoch = Math.Max(writtenEpoch, known.Epoch);
        if (known.Epoch > Current!.Epoch)
            Later = known;
    }

    /// <summary>Sets the configurations that the groups of this node have in force, the oldest first.</summary>
    public void Adopt(IReadOnlyList<Configuration> configurations)
    {
        inForce = configurations;
        Learn(configurations[^1]);
    }

    /// <summary>Returns false if the configuration is no newer than <see cref="Current"/>.</summary>
    public bool Learn(Configuration configuration)
    {
        if (Current is null || configuration.Epoch <= Current.Epoch)
            return false;
        if (configuration.Names(self))
        {
            Later = configuration;
            removedBy.Clear();
        }
        else if (configuration.Epoch > (newestWithout?.Epoch ?? 0))
        {
            newestWithout = configuration;
        }
        return true;
    }

    /// <summary>Handles the configuration of a member. Returns true if a majority of the voters has said that this node is out.</summary>
    /// <remarks>The log of a node that lags may not name the new members yet, but the node must hear them.</remarks>
    public bool Hear(Configuration theirs, Member from)
    {
        if (!Learn(theirs) || theirs.Names(self) || IsEvicted)
            return false;
        if (theirs.IndexOfVoter(from.Id) >= 0)
            removedBy.Add(from.Id);
        return Quorum.Of(theirs, voter => removedBy.Contains(voter.Id)).IsMajority;
    }
}
