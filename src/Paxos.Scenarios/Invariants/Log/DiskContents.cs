using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.Protocol.SingleDecree;

namespace Paxos.Scenarios.Invariants;

/// <summary>What the events in a journal say, in a form for people.</summary>
internal sealed class DiskContents
{
    private readonly List<Fact> facts = [];
    private readonly SortedList<ulong, (string? Ballot, Entry Entry)> log = [];

    /// <summary>Everything except the log.</summary>
    public IReadOnlyList<Fact> Facts => facts;

    /// <summary>The entry of each slot, and the ballot or term at which the node got it.</summary>
    public IReadOnlyDictionary<ulong, (string? Ballot, Entry Entry)> Log => log;

    /// <summary>Replaces the fact with this name.</summary>
    public void Set(string name, string? value, string? ballot = null)
    {
        var fact = new Fact(name, value, ballot);
        var at = facts.FindIndex(each => each.Name == name);
        if (at < 0)
            facts.Add(fact);
        else
            facts[at] = fact;
    }

    public void Clear(string name) => facts.RemoveAll(fact => fact.Name == name);

    public void Put(ulong slot, Entry entry, string? ballot) => log[slot] = (ballot, entry);

    /// <summary>Removes the entries of all slots from this one on.</summary>
    public void CutFrom(ulong slot)
    {
        while (log.Count > 0 && log.Keys[^1] >= slot)
            log.RemoveAt(log.Count - 1);
    }

    public void TrimThrough(ulong slot)
    {
        while (log.Count > 0 && log.Keys[0] <= slot)
            log.RemoveAt(0);
        if (slot > 0)
            Set("snapshot", $"slots 1 to {slot}");
    }

    /// <summary>Adds an event of one decision.</summary>
    public void Read(Event @event)
    {
        switch (@event)
        {
            case Promised e:
                Set("promised", null, $"{e.Ballot}");
                break;
            case ValueAccepted e:
                Set("promised", null, $"{e.Ballot}");
                Set("accepted", $"{e.Value}", $"{e.Ballot}");
                break;
            case ValueCopied e:
                Set("accepted", $"{e.Value}", $"{e.Ballot}");
                break;
            // A known decision replaces the promise and the accepted value.
            case ValueChosen e:
                facts.Clear();
                Set("learned", $"{e.Value}");
                break;
        }
    }
}

/// <summary>Something that a node remembers, such as a promise.</summary>
/// <param name="Ballot">A ballot, or a term.</param>
internal sealed record Fact(string Name, string? Value, string? Ballot = null);
