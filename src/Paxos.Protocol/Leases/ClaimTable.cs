namespace Paxos.Protocol.Leases;

/// <summary>The claims of a <see cref="LeaseMachine"/>, in one queue for each lease.</summary>
/// <remarks>Invariant: no change and no lookup scans a queue or the leases, because the same thread applies all renewals.</remarks>
internal sealed class ClaimTable
{
    private readonly Dictionary<ulong, LinkedListNode<Claim>> byTicket = [];

    // The first claim holds the lease, except during a grace period, and the others wait in this order. No queue is empty.
    private readonly Dictionary<string, LinkedList<Claim>> queues = new(StringComparer.Ordinal);
    private readonly SortedSet<string> names = new(StringComparer.Ordinal);
    private readonly SortedSet<(ulong DueMs, ulong Ticket)> byDue = [];

    // The tickets that are not revoked.
    private readonly Dictionary<(string Name, string Owner), ulong> byOwner = [];

    // The tickets that are first in their queues, but have no token.
    private readonly SortedSet<ulong> ungranted = [];

    /// <summary>Tickets up to this one are from an earlier cluster, and cannot be renewed.</summary>
    public ulong RevokedThrough { get; private set; }

    public long SizeBytes { get; private set; }

    /// <summary>All claims, in an order that may differ between replicas.</summary>
    public IEnumerable<Claim> All => byTicket.Values.Select(node => node.Value);

    public Claim? NextToExpire => byDue.Count == 0 ? null : Find(byDue.Min.Ticket);

    /// <summary>The oldest claim that is first in its queue, but does not hold the lease.</summary>
    public Claim? NextToGrant => ungranted.Count == 0 ? null : Find(ungranted.Min);

    public Claim? Find(ulong ticket) => byTicket.GetValueOrDefault(ticket)?.Value;

    public Claim? FirstOf(string name) => queues.GetValueOrDefault(name)?.First!.Value;

    /// <summary>Returns the owner's claim for the lease, unless that is revoked.</summary>
    public Claim? OfOwner(string name, string owner) => byOwner.TryGetValue((name, owner), out var ticket) ? Find(ticket) : null;

    /// <summary>Returns the queue of a lease that has a claim.</summary>
    public IReadOnlyCollection<Claim> QueueOf(string name) => queues[name];

    /// <summary>Returns the names of the leases in ordinal order, from this name on.</summary>
    public IEnumerable<string> NamesFrom(string name) =>
        names.Max is { } last && string.CompareOrdinal(name, last) <= 0 ? names.GetViewBetween(name, last) : [];

    /// <param name="isFirst">True: the claim goes to the front of its queue. False: to the end.</param>
    public void Add(Claim claim, bool isFirst)
    {
        if (!queues.TryGetValue(claim.Name, out var queue))
        {
            queues.Add(claim.Name, queue = []);
            names.Add(claim.Name);
        }
        if (isFirst && queue.First is { } overtaken)
            ungranted.Remove(overtaken.Value.Ticket);
        byTicket.Add(claim.Ticket, isFirst ? queue.AddFirst(claim) : queue.AddLast(claim));
        byDue.Add((claim.DueMs, claim.Ticket));
        if (claim.Ticket > RevokedThrough)
            byOwner.TryAdd((claim.Name, claim.Owner), claim.Ticket);
        SizeBytes += claim.SizeBytes;
        NoteFirst(queue);
    }

    /// <summary>Stores a change of a claim, which keeps its place.</summary>
    public void Set(Claim claim)
    {
        var node = byTicket[claim.Ticket];
        if (claim.DueMs != node.Value.DueMs)
        {
            byDue.Remove((node.Value.DueMs, claim.Ticket));
            byDue.Add((claim.DueMs, claim.Ticket));
        }
        if (claim.Token != node.Value.Token)
            ungranted.Remove(claim.Ticket);
        node.Value = claim;
    }

    public void Remove(Claim claim)
    {
        var (node, queue) = (byTicket[claim.Ticket], queues[claim.Name]);
        if (OfOwner(claim.Name, claim.Owner)?.Ticket == claim.Ticket)
            byOwner.Remove((claim.Name, claim.Owner));
        byTicket.Remove(claim.Ticket);
        byDue.Remove((node.Value.DueMs, claim.Ticket));
        ungranted.Remove(claim.Ticket);
        queue.Remove(node);
        SizeBytes -= claim.SizeBytes;
        NoteFirst(queue);
        if (queue.Count > 0)
            return;
        queues.Remove(claim.Name);
        names.Remove(claim.Name);
    }

    /// <param name="through">No claim in the table has a higher ticket.</param>
    public void RevokeAll(ulong through)
    {
        RevokedThrough = through;
        byOwner.Clear();
    }

    private void NoteFirst(LinkedList<Claim> queue)
    {
        if (queue.First?.Value is { Token: 0 } first)
            ungranted.Add(first.Ticket);
    }
}
