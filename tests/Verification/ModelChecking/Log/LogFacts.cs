using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.Scenarios.Invariants;

namespace Paxos.Verification.ModelChecking;

internal enum FactKind
{
    /// <summary>A client asked for this entry, which is a command or a configuration.</summary>
    Wanted,

    /// <summary>A node stands for leader at this ballot, which must be new.</summary>
    Issued,

    /// <summary>A leader has proposed the entry.</summary>
    Proposed,

    /// <summary>The entry is in the node's journal, or has been.</summary>
    Accepted,

    /// <summary>A learner has applied the entry.</summary>
    Learned,

    /// <summary>The read has begun, and the slot is the highest one that a learner had applied by then.</summary>
    ReadBegan,

    /// <summary>A leader has said that the answer to the read must include this slot.</summary>
    ReadAnswered,
}

/// <summary>Something that has happened. A fact is never removed.</summary>
internal readonly record struct Fact(FactKind Kind, NodeId Node, ulong Slot, Ballot Ballot, Entry Entry);

/// <summary>Checks the invariants that depend only on what has happened, and not on the order.</summary>
internal sealed class LogFacts(Configuration genesis, int slots, bool hasFirstRules)
{
    private readonly Interner<Fact> facts = new();
    private readonly LetterSets sets = new();
    private readonly Dictionary<int, BrokenInvariant?> judged = [];

    public int Id(Fact fact) => facts.Id(fact);

    public int Add(int set, int fact) => sets.Add(set, fact);

    public bool Contains(int set, int fact) => sets.Contains(set, fact);

    public Fact this[int fact] => facts[fact];

    /// <summary>Returns the highest slot that a learner has applied.</summary>
    public ulong LearnedThrough(int set)
    {
        var through = 0UL;
        foreach (var fact in sets[set])
            through = facts[fact].Kind == FactKind.Learned ? Math.Max(through, facts[fact].Slot) : through;
        return through;
    }

    /// <summary>Returns the broken invariant, or null. The result for each set is cached.</summary>
    public BrokenInvariant? Judge(int set)
    {
        if (!judged.TryGetValue(set, out var broken))
        {
            broken = Judge([.. sets[set].ToArray().Select(fact => facts[fact])]);
            judged.Add(set, broken);
        }
        return broken;
    }

    private BrokenInvariant? Judge(List<Fact> all)
    {
        var chosen = Chosen(all);
        var learned = all.FindAll(fact => fact.Kind == FactKind.Learned);
        return OneValueABallot(all)
            ?? ChosenStaysChosen(all, chosen)
            ?? AcknowledgedIsDurable(learned, chosen)
            ?? Agreement(learned)
            ?? Validity(all, [.. learned, .. chosen])
            ?? RulesComeFirst(chosen)
            ?? Linearizable(all);
    }

    private static BrokenInvariant? Linearizable(List<Fact> all)
    {
        var least = all.Find(fact => fact.Kind == FactKind.ReadBegan).Slot;
        return all.Find(fact => fact.Kind == FactKind.ReadAnswered && fact.Slot < least) is { Kind: FactKind.ReadAnswered } stale
            ? new(Invariant.Linearizable, $"{stale.Node} confirmed a read at {stale.Slot}, but {least} had been learned before it began")
            : null;
    }

    // A slot's configuration is the last one chosen before it.
    private List<Fact> Chosen(List<Fact> all)
    {
        var chosen = new List<Fact>();
        var configuration = genesis;
        for (var slot = 1UL; slot <= (ulong)slots; slot++)
        {
            var before = chosen.Count;
            foreach (var group in all
                .Where(fact => fact.Kind == FactKind.Accepted && fact.Slot == slot)
                .GroupBy(fact => fact with { Node = default }))
            {
                if (group.Count(fact => configuration.IndexOfVoter(fact.Node) >= 0) >= configuration.Rule.Phase2)
                    chosen.Add(group.Key);
            }
            if (chosen.Count > before && chosen[before].Entry is { Kind: EntryKind.Configuration } entry)
                configuration = Configuration.Decode(entry.Value);
        }
        return chosen;
    }

    private static BrokenInvariant? OneValueABallot(List<Fact> all)
    {
        var entries = new Dictionary<(ulong, Ballot), Entry>();
        foreach (var fact in all)
        {
            if (fact.Kind is FactKind.Accepted
                && !entries.TryAdd((fact.Slot, fact.Ballot), fact.Entry)
                && entries[(fact.Slot, fact.Ballot)] != fact.Entry)
            {
                return new(
                    Invariant.OneValueABallot,
                    $"in slot {fact.Slot} at {fact.Ballot} both {fact.Entry} and {entries[(fact.Slot, fact.Ballot)]} were accepted");
            }
        }
        return null;
    }

    private static BrokenInvariant? ChosenStaysChosen(List<Fact> all, List<Fact> chosen)
    {
        foreach (var first in chosen)
        {
            foreach (var fact in all)
            {
                if (fact.Kind == FactKind.Proposed && fact.Slot == first.Slot && fact.Ballot > first.Ballot && fact.Entry != first.Entry)
                {
                    return new(
                        Invariant.ChosenStaysChosen,
                        $"in slot {first.Slot} {first.Entry} was chosen at {first.Ballot}, but {fact.Entry} was proposed at {fact.Ballot}");
                }
            }
        }
        return null;
    }

    private static BrokenInvariant? AcknowledgedIsDurable(List<Fact> learned, List<Fact> chosen)
    {
        foreach (var fact in learned)
        {
            if (!chosen.Exists(one => one.Slot == fact.Slot && one.Entry == fact.Entry))
            {
                return new(
                    Invariant.AcknowledgedIsDurable,
                    $"a learner applied {fact.Entry} in slot {fact.Slot}, which no quorum of journals holds");
            }
        }
        return null;
    }

    private static BrokenInvariant? Agreement(List<Fact> learned)
    {
        foreach (var fact in learned)
        {
            if (learned.Find(other => other.Slot == fact.Slot && other.Entry != fact.Entry) is { Slot: > 0 } other)
                return new(Invariant.Agreement, $"in slot {fact.Slot} both {fact.Entry} and {other.Entry} were applied");
        }
        return null;
    }

    private BrokenInvariant? Validity(List<Fact> all, List<Fact> known)
    {
        foreach (var fact in known)
        {
            if (!Parts(fact.Entry).All(part => all.Exists(other => other.Kind == FactKind.Wanted && other.Entry == part)))
                return new(Invariant.Validity, $"nobody asked for {fact.Entry}, chosen in slot {fact.Slot}");
        }
        return null;
    }

    private BrokenInvariant? RulesComeFirst(List<Fact> chosen) =>
        hasFirstRules
        && chosen.Find(fact => fact.Entry.Kind == EntryKind.Batch && Batch.Decode(fact.Entry.Value).Commands.Count > 0) is { Slot: > 0 } first
        && Parts(first.Entry).Any()
            ? new(Invariant.Validity, $"{first.Entry} was chosen in slot {first.Slot}, before the log rules")
            : null;

    /// <summary>Returns what clients have asked for, one by one. A batch is split into its commands.</summary>
    private IEnumerable<Entry> Parts(Entry entry) => entry.Kind switch
    {
        EntryKind.NoOp => [],
        EntryKind.Batch => Batch.Decode(entry.Value).Commands
            .Where(command => !hasFirstRules || Command.Decode(command) is not (Command.UseRules or Command.UseSettings))
            .Select(command => new Entry(EntryKind.Batch, command)),
        _ => [entry],
    };
}
