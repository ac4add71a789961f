using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.Protocol.Raft;

namespace Paxos.Scenarios.Invariants;

/// <summary>
/// Checks the properties of Raft (extended paper, figure 3), and finds out what is committed. For that, it keeps a copy of each log in
/// memory and of each log on disk.
/// </summary>
internal sealed class RaftWitness(LogInvariants invariants, Marks marks) : ITermWitness
{
    private const string Led = "a leader was elected";
    private const string Deleted = "entries were deleted";
    private const string ConfigurationDeleted = "a configuration was deleted";
    private const string OldEntry = "an entry of an earlier term was committed";
    private const string ShortLog = "a candidate's log was too old";
    private const string Offered = "a snapshot was offered";
    private const string Refusal = "a follower refused entries";
    private const string Transferred = "a transfer succeeded";

    public static readonly string[] RareEvents =
    [
        Led, Deleted, ConfigurationDeleted, OldEntry, ShortLog, Offered, Refusal, Transferred,
    ];

    private readonly Dictionary<Member, Copy> inMemory = [];
    private readonly Dictionary<Member, Copy> onDisk = [];

    // For each term: its leader, and the last slot of this term that each member has on disk.
    private readonly Dictionary<ulong, (Member Member, int Life)> leaders = [];
    private readonly Dictionary<ulong, Dictionary<Member, ulong>> matches = [];
    private readonly Dictionary<ulong, Member> proposers = [];

    // Each entry, and the term of the entry before it.
    private readonly Dictionary<(ulong Slot, ulong Term), (Entry Entry, ulong PreviousTerm)> entries = [];
    private readonly Dictionary<(Member Member, ulong Term), NodeId> votes = [];

    // The last slot that each member has said to be committed.
    private readonly Dictionary<Member, ulong> committed = [];

    // The committed entries, and the term in which each was committed.
    private readonly Copy log = new();
    private readonly List<ulong> committedIn = [];

    public void Sent(Place from, Member member, int life, NodeId to, Message message)
    {
        var disk = Find(onDisk, member);
        switch (message)
        {
            case AppendEntries m:
                Lead(from, member, life, m.Term);
                invariants.CheckChosenThrough(from, m.Committed);
                Say(member, m.Committed);
                break;
            case Entries m when to == from.Node:
                Say(member, m.Last);
                break;
            case InstallSnapshot m:
                marks.Hit(Offered);
                Lead(from, member, life, m.Term);
                invariants.CheckChosenThrough(from, m.Through);
                break;
            case Heartbeat m:
                Lead(from, member, life, m.Term);
                break;
            case Appended { IsMatch: true } m:
                invariants.CheckChosenThrough(from, m.Committed);
                if (disk.Last < m.Slot || disk.Term < m.Term)
                    Break(LogInvariant.AcknowledgedIsDurable, $"{from} sent {m}, and its disk ends at {disk.Last} in term {disk.Term}");
                break;
            case Appended:
                marks.Hit(Refusal);
                break;
            case RequestVote m:
                marks.Hit(m.IsTransfer, Transferred);
                CheckVote(from, disk, m.Term, from.Node);
                break;
            case Voted { IsGranted: true } m:
                CheckVote(from, disk, m.Term, to);
                break;
            case Voted m:
                marks.Hit(Find(inMemory, member) is { Vote: var vote } && vote == default, ShortLog);
                break;
        }
    }

    public void Writing(Member member, Event @event)
    {
        var copy = Find(inMemory, member);
        if (@event is EntryWritten e)
            Write(member, copy, e);
        Apply(copy, @event);
        // The leader counts votes in its newest configuration.
        if (@event is EntryWritten { Entry.Kind: EntryKind.Configuration, Term: var term })
            Count(term);
    }

    public void Durable(Member member, Event @event)
    {
        var copy = Find(onDisk, member);
        Apply(copy, @event);
        switch (@event)
        {
            case TermBegan { Vote: var vote } e when vote != default:
                if (!votes.TryAdd((member, e.Term), vote) && votes[(member, e.Term)] != vote)
                    Break(LogInvariant.ElectionSafety, $"{member.Id} votes for {votes[(member, e.Term)]} and for {vote} in term {e.Term}");
                break;
            case EntryWritten e:
                invariants.Holds(member, e.Slot, e.Entry);
                // An old entry that a later leader has sent does not count (P 5.4.2).
                if (e.Term == copy.Term)
                    Match(member, e);
                break;
            case RaftTrimmed e:
                invariants.CheckChosenThrough(new Place(member.Id, Role.Server), e.Through);
                invariants.Trimmed(member, e.Through);
                break;
        }
    }

    public TermState StateOf(Member member)
    {
        var copy = Find(inMemory, member);
        return new TermState(copy.Term, copy.Vote, [.. Enumerable.Range(1, (int)copy.Last).Select(slot => copy.TermAt((ulong)slot))]);
    }

    public IReadOnlyList<Event> Begin(Member member, TermState state)
    {
        var journal = new List<Event> { new TermBegan(state.Term, state.Vote) };
        for (var slot = 1; slot <= state.Log.Length; slot++)
        {
            var term = state.Log[slot - 1];
            // Every log must have the same entry, whoever led the term.
            var leader = proposers.GetValueOrDefault(term, member);
            proposers[term] = leader;
            var written = new EntryWritten((ulong)slot, term, Entry.Of(new Batch(new Ballot(term, leader.Id), 0, 0, default)));
            entries.TryAdd((written.Slot, term), (written.Entry, slot == 1 ? 0 : state.Log[slot - 2]));
            invariants.Proposed(written.Slot, written.Entry);
            invariants.Holds(member, written.Slot, written.Entry);
            journal.Add(written);
        }
        if (state.Vote != default)
            votes.Add((member, state.Term), state.Vote);
        foreach (var @event in journal)
        {
            Apply(Find(inMemory, member), @event);
            Apply(Find(onDisk, member), @event);
        }
        return journal;
    }

    public void BeginCommitted(Member member, ulong through)
    {
        var copy = Find(onDisk, member);
        for (var slot = log.Last + 1; slot <= through; slot++)
        {
            var written = copy.At(slot);
            log.Put(slot, written);
            committedIn.Add(written.Term);
            invariants.Chosen(slot, new Ballot(written.Term, proposers[written.Term].Id), written.Entry);
        }
        Say(member, through);
    }

    public void Restarted(Member member) => inMemory[member] = new Copy(Find(onDisk, member));

    private void Lead(Place from, Member member, int life, ulong term)
    {
        if (!leaders.TryAdd(term, (member, life)) && leaders[term] != (member, life))
            Break(LogInvariant.ElectionSafety, $"{from} leads term {term}, which {leaders[term].Member.Id} has led");
    }

    private void Write(Member member, Copy copy, EntryWritten written)
    {
        var previous = copy.TermAt(written.Slot - 1);
        if (entries.TryGetValue((written.Slot, written.Term), out var known))
        {
            if (known != (written.Entry, previous))
                Break(LogInvariant.LogMatching, $"{member.Id} has {written} after term {previous}, and another log has {known}");
            marks.Hit(written.Slot <= copy.Last, Deleted);
            marks.Hit(copy.InForceAt(copy.Last).Slot >= written.Slot, ConfigurationDeleted);
            return;
        }
        entries.Add((written.Slot, written.Term), (written.Entry, previous));
        proposers.TryAdd(written.Term, member);
        copy.Leads = true;
        if (written.Slot <= copy.Last)
            Break(LogInvariant.LeaderAppendOnly, $"{member.Id} leads term {written.Term}, and has replaced slot {written.Slot}");
        if (copy.LastTerm < written.Term)
            CheckCompleteness(member, copy, written.Term);
        invariants.ProposesNew(written.Entry, committed.GetValueOrDefault(member));
        invariants.UseUp(written.Entry);
        invariants.Proposed(written.Slot, written.Entry);
    }

    private void CheckCompleteness(Member leader, Copy copy, ulong term)
    {
        marks.Hit(Led);
        for (var slot = 1UL; slot <= log.Last; slot++)
        {
            var since = committedIn[(int)slot - 1];
            if (since < term && (slot > copy.Last || copy.TermAt(slot) != log.TermAt(slot)))
                Break(LogInvariant.LeaderCompleteness, $"{leader.Id} leads term {term} without slot {slot}, committed in term {since}");
        }
    }

    private void CheckVote(Place from, Copy disk, ulong term, NodeId candidate)
    {
        if (disk.Term != term || disk.Vote != candidate)
            Break(LogInvariant.ElectionSafety, $"{from} votes for {candidate} in term {term}; on disk: {disk.Vote} in {disk.Term}");
    }

    private void Match(Member member, EntryWritten written)
    {
        if (!matches.TryGetValue(written.Term, out var all))
            matches.Add(written.Term, all = []);
        all[member] = written.Slot;
        Count(written.Term);
    }

    // An entry is committed when a majority has written it, or a later one, in the term of that entry.
    private void Count(ulong term)
    {
        if (!matches.TryGetValue(term, out var all))
            return;
        var leader = proposers[term];
        var copy = inMemory[leader];
        // After a crash or in a later term, the leader does not count any more.
        if (copy.Term != term || !copy.Leads)
            return;
        var voters = copy.InForceAt(copy.Last).Configuration?.Voters ?? invariants.InForceAt(0).Configuration.Voters;
        var through = voters.Select(voter => all.GetValueOrDefault(voter)).Order().ElementAt((voters.Length - 1) / 2);
        for (var slot = log.Last + 1; slot <= through; slot++)
        {
            var written = copy.At(slot);
            marks.Hit(written.Term < term, OldEntry);
            log.Put(slot, written);
            committedIn.Add(term);
            invariants.Chosen(slot, new Ballot(written.Term, proposers[written.Term].Id), written.Entry);
        }
    }

    private void Say(Member member, ulong through) => committed[member] = Math.Max(committed.GetValueOrDefault(member), through);

    private void Apply(Copy copy, Event @event)
    {
        switch (@event)
        {
            case TermBegan e:
                (copy.Term, copy.Vote, copy.Leads) = (e.Term, e.Vote, false);
                break;
            case EntryWritten e:
                copy.Put(e.Slot, new Written(e.Term, e.Entry));
                break;
            // The log was replaced by a snapshot of committed entries.
            case RaftTrimmed e when copy.Last < e.Through || copy.TermAt(e.Through) != e.ThroughTerm:
                for (var slot = 1UL; slot <= Math.Min(e.Through, log.Last); slot++)
                    copy.Put(slot, log.At(slot));
                break;
        }
    }

    private void Break(LogInvariant invariant, string what) => invariants.Break(invariant, what);

    private static Copy Find(Dictionary<Member, Copy> copies, Member member)
    {
        if (!copies.TryGetValue(member, out var copy))
            copies.Add(member, copy = new Copy());
        return copy;
    }

    /// <summary>The state of a server, with all entries since the first slot.</summary>
    private sealed class Copy
    {
        private readonly List<(Written Written, (Configuration? Configuration, ulong Slot) InForce)> slots = [];

        public Copy()
        {
        }

        public Copy(Copy other)
        {
            (Term, Vote) = (other.Term, other.Vote);
            slots.AddRange(other.slots);
        }

        public ulong Term { get; set; }

        public NodeId Vote { get; set; }

        /// <summary>True from the first entry of its term until the server restarts or the term ends.</summary>
        public bool Leads { get; set; }

        public ulong Last => (ulong)slots.Count;

        public ulong LastTerm => TermAt(Last);

        public Written At(ulong slot) => slots[(int)slot - 1].Written;

        public ulong TermAt(ulong slot) => slot == 0 || slot > Last ? 0 : At(slot).Term;

        /// <summary>The newest configuration up to this slot. Null: the first one.</summary>
        public (Configuration? Configuration, ulong Slot) InForceAt(ulong slot) => slot == 0 ? default : slots[(int)slot - 1].InForce;

        public void Put(ulong slot, Written written)
        {
            slots.RemoveRange((int)slot - 1, slots.Count - ((int)slot - 1));
            var inForce = InForceAt(slot - 1);
            if (written.Entry.Kind == EntryKind.Configuration)
                inForce = (Configuration.Decode(written.Entry.Value), slot);
            slots.Add((written, inForce));
        }
    }
}
