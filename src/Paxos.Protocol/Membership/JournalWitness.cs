namespace Paxos.Protocol.Membership;

/// <summary>A peer knows of more events or rows of this node than its data has.</summary>
internal sealed record Shortfall(Member Witness, ulong Heard, ulong Has);

/// <summary>
/// Detects old disks. A data directory that was restored from a copy has the right incarnation and an old journal. So each node remembers
/// in memory how many events the journals of its peers had, and tells them.
/// </summary>
/// <param name="process">Identifies the process. Each start has another number.</param>
/// <param name="began">The number of events in the journal when the process started, or 0 if they are not counted.</param>
internal sealed class JournalWitness(Identity self, ulong process, ulong began)
{
    private readonly Dictionary<NodeId, Heard> heard = [];

    public ulong Process => process;

    public ulong Began => began;

    public IEnumerable<NodeId> Peers => heard.Keys;

    public Heard? Of(NodeId peer) => heard.TryGetValue(peer, out var last) ? last : null;

    public bool HasHeard(Member peer) => heard.TryGetValue(peer.Id, out var last) && last.Incarnation == peer.Incarnation;

    /// <summary>Returns the evidence that this node's data directory is an old copy, or null.</summary>
    /// <param name="journal">The number of events that this node has ever durably written.</param>
    public Shortfall? Hear(Member from, Hello hello, ulong journal)
    {
        var last = HasHeard(from) ? heard[from.Id] : default;
        // Another process that began with fewer events runs on an old copy of the disk, or its Hello is late. A copy may have heard
        // a copy of this node, so what it remembers proves nothing.
        if (hello.Process != last.Process && hello.Began < last.Journal)
            return null;
        heard[from.Id] = new Heard(from.Incarnation, Math.Max(last.Journal, hello.Journal), hello.Process);
        if (hello.Heard is not { } mine || mine.Incarnation != self.Incarnation)
            return null;
        // If the peer heard the number from an earlier process, this process must have begun with at least that many events.
        var has = mine.Process == process ? journal : began;
        return mine.Journal > has ? new Shortfall(from, mine.Journal, has) : null;
    }
}
