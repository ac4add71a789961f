using Paxos.Protocol.Log;

namespace Paxos.Protocol.MultiPaxos;

/// <summary>
/// The slots that a leader has proposed and does not know to be chosen, in order, with the voters that have accepted each.
/// </summary>
internal sealed class ProposedSlots
{
    private readonly Queue<ProposedSlot> slots = new();

    public int Count => slots.Count;

    public void Add(ulong slot, Entry entry, Configuration configuration, Unanswered request) =>
        slots.Enqueue(new ProposedSlot(slot, entry, new Quorum(configuration), request));

    /// <summary>Counts a vote. Returns the slot if it now has a quorum, otherwise null.</summary>
    public ProposedSlot? On(NodeId from, Accepted accepted)
    {
        foreach (var proposed in slots)
        {
            if (proposed.Slot < accepted.Slot)
                continue;
            return proposed.Slot == accepted.Slot && proposed.Accepted.Add(from) && proposed.Accepted.HasJustCompletedPhase2
                ? proposed
                : null;
        }
        return null;
    }

    /// <summary>Takes the first slot if a quorum has accepted it. Later slots must wait for it.</summary>
    public ProposedSlot? TakeChosen() => slots.TryPeek(out var oldest) && oldest.Accepted.CompletesPhase2 ? slots.Dequeue() : null;

    public Queue<ProposedSlot>.Enumerator GetEnumerator() => slots.GetEnumerator();

    public void Write(CanonicalWriter writer)
    {
        writer.Number((ulong)slots.Count);
        foreach (var proposed in slots)
        {
            writer.Number(proposed.Slot);
            proposed.Entry.Write(writer);
            proposed.Accepted.Write(writer);
            proposed.Request.Write(writer);
        }
    }

    public void Read(Configuration configuration, ref CanonicalReader reader)
    {
        for (var count = reader.Number(); count > 0; count--)
            slots.Enqueue(new ProposedSlot(reader.Number(), Entry.Read(ref reader), Quorum.Read(configuration, ref reader), Unanswered.Read(ref reader)));
    }

    internal sealed class ProposedSlot(ulong slot, Entry entry, Quorum accepted, Unanswered request)
    {
        public ulong Slot => slot;

        public Entry Entry => entry;

        public Unanswered Request => request;

        public Quorum Accepted = accepted;
    }
}
