using Paxos.Protocol;
using Paxos.Protocol.Log;

namespace Paxos.Verification.Simulation;

/// <summary>A role's durable events. After a trim, old events are deleted a few at a time.</summary>
internal sealed class Journal(ILogProtocol protocol)
{
    private readonly List<Event> events = [];
    private JournalRecords records = new(protocol);

    private ulong first = 1;

    public IReadOnlyList<Event> Events => events;

    public int Deletable => (int)(Math.Max(records.Needed, first) - first);

    public void Add(Event @event)
    {
        events.Add(@event);
        records.Add(first + (ulong)events.Count - 1, @event);
    }

    public void Delete(int count)
    {
        events.RemoveRange(0, count);
        first += (ulong)count;
    }

    /// <summary>Loses the last events, although they were reported as durable.</summary>
    public void Forget(int count) => Replace([.. events.SkipLast(count)], first);

    /// <summary>Returns an action that restores the current events.</summary>
    public Action Copy()
    {
        var (copy, from) = (events.ToArray(), first);
        return () => Replace(copy, from);
    }

    public void Clear() => Replace([], 1);

    private void Replace(Event[] with, ulong from)
    {
        events.Clear();
        first = from;
        records = new JournalRecords(protocol);
        foreach (var @event in with)
            Add(@event);
    }
}
