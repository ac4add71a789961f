using System.Collections.Immutable;

namespace Paxos.Protocol.Log;

/// <summary>Records how far each member's copy of the log goes, and decides whether that is enough for a configuration.</summary>
internal sealed class ProgressTracker
{
    private readonly SortedDictionary<NodeId, (ulong Through, bool IsInMemory)> told = [];

    public void Add(NodeId node, ulong through, bool isInMemory) => told[node] = (through, isInMemory);

    public void Forget(NodeId node) => told.Remove(node);

    public void Clear() => told.Clear();

    /// <summary>Returns true if the node has every chosen entry up to this slot, in memory or on disk.</summary>
    public bool Knows(NodeId node, ulong through) => told.TryGetValue(node, out var learned) && learned.Through >= through;

    /// <summary>Like <see cref="Knows"/>, but only on disk.</summary>
    public bool Holds(NodeId node, ulong through) => Knows(node, through) && !told[node].IsInMemory;

    /// <summary>
    /// Returns true if every phase-1 quorum of the configuration contains a voter that holds all slots up to this one. Otherwise, the loss
    /// of one disk could lose a chosen entry.
    /// </summary>
    /// <param name="current">
    /// The configuration in which the members reported. A voter counts only if this configuration names the same incarnation.
    /// </param>
    public bool Suffice(Configuration configuration, ulong through, Configuration current)
    {
        if (through == 0)
            return true;
        var holders = new Quorum(configuration);
        foreach (var voter in configuration.Voters.AsSpan())
        {
            if (current.Names(voter) && Holds(voter.Id, through))
                holders.Add(voter.Id);
        }
        return holders.CompletesPhase2;
    }

    public ImmutableArray<NodeId> Lacking(Configuration configuration, ulong through, Configuration current) =>
        [.. configuration.Voters.Where(voter => !current.Names(voter) || !Holds(voter.Id, through)).Select(voter => voter.Id)];

    public void Write(CanonicalWriter writer)
    {
        writer.Number((ulong)told.Count);
        foreach (var (node, learned) in told)
        {
            writer.Node(node);
            writer.Number(learned.Through);
            writer.Flag(learned.IsInMemory);
        }
    }

    public void Read(ref CanonicalReader reader)
    {
        told.Clear();
        for (var count = reader.Number(); count > 0; count--)
            told[reader.Node()] = (reader.Number(), reader.Flag());
    }
}
