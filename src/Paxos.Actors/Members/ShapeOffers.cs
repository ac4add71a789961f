using Paxos.Actors.State;
using Paxos.Actors.Wire;
using Paxos.Protocol;
using Paxos.Protocol.Membership;

namespace Paxos.Actors.Members;

/// <summary>Collects the recorded shapes that the members offer to a node without a genesis.</summary>
/// <remarks>
/// Invariant: a new node copies the members' records, and joins only if its release can read every recorded command. From its own
/// release, the node cannot tell which properties the log contains, or which ones the other members lack.
/// </remarks>
internal sealed class ShapeOffers(IShapeRecords? own, Formation formation)
{
    private readonly List<(Lineage Cluster, NodeId Member, Value Records)> offers = [];

    // A later offer does not clear a conflict, because its member may lag and know fewer of the logged types.
    private readonly Dictionary<Lineage, string> conflicts = [];

    /// <summary>True if this node refuses the cluster that it has heard last. It must not ask self-healing to add it then.</summary>
    public bool IsRefusing { get => field && formation.Genesis is null; private set; }

    /// <summary>Notes the offer in a heartbeat. Returns why this node must not join the sender's cluster, or null.</summary>
    public string? Hear(NodeId from, Heartbeat heartbeat)
    {
        if (own is null || formation.Genesis is not null || heartbeat.Hello.Newest?.Lineage is not { } cluster)
            return null;
        var offer = (Cluster: cluster, Member: from, Records: heartbeat.Shapes);
        if (!offer.Records.Bytes.IsEmpty && !offers.Contains(offer))
        {
            offers.RemoveAll(each => each.Cluster == cluster && each.Member == from);
            offers.Add(offer);
            if (own.ConflictWith(offer.Records) is { } conflict)
                conflicts.TryAdd(cluster, conflict);
        }
        IsRefusing = conflicts.ContainsKey(cluster);
        return conflicts.GetValueOrDefault(cluster);
    }

    /// <summary>Copies the offered records to the file. Call this just before the genesis is written.</summary>
    public void AdoptFor(Configuration genesis)
    {
        own?.Adopt(offers.Where(offer => offer.Cluster == genesis.Lineage).Select(offer => offer.Records));
        own?.Save();
    }
}
