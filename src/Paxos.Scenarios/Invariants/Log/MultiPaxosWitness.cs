using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.Protocol.MultiPaxos;

namespace Paxos.Scenarios.Invariants;

/// <summary>Checks promises and ballots, and counts the quorums of Multi-Paxos.</summary>
internal sealed class MultiPaxosWitness(LogInvariants invariants, Marks marks) : IWitness
{
    public const string Burst = "a node caught up in a burst of pages";

    private const string Gap = "a gap was filled by a no-op";
    private const string Adopted = "a value was adopted from a lower ballot";
    private const string FenceAdopted = "a new leader found the fence in a promise";
    private const string Ticked = "a tick was proposed";
    private const string Page = "a promise had a second page";
    private const string TrimmedSkipped = "a promise spoke of trimmed slots";
    private const string LateAccept = "a deposed leader's Accept came late";
    private const string LatePrepare = "a Prepare met a higher promise";
    private const string Led = "a leader stood up";
    private const string TookOver = "a leader made way";
    private const string Transferred = "a transfer succeeded";

    public static readonly string[] RareEvents =
    [
        Gap, Adopted, FenceAdopted, Ticked, Page, TrimmedSkipped, LateAccept, LatePrepare, Led, TookOver, Transferred, Burst,
    ];

    private readonly Dictionary<(Ballot Ballot, Incarnation Incarnation), int> lives = [];
    private readonly HashSet<Ballot> issued = [];
    private readonly Dictionary<Ballot, Member> leaders = [];
    private readonly Dictionary<Member, Ballot> promises = [];
    private readonly Dictionary<Member, Ballot> journaledPromises = [];
    private readonly Dictionary<(ulong Slot, Ballot Ballot), Entry> proposals = [];
    private readonly Dictionary<ulong, SortedDictionary<Ballot, HashSet<Member>>> acceptors = [];
    private readonly Dictionary<ulong, SortedDictionary<Ballot, Entry>> accepts = [];

    // For each ballot, the slots that its last mark has covered. Each later mark covers most of them again.
    private readonly Dictionary<Ballot, (ulong First, ulong Through)> checkedMarks = [];

    // The node that the last leader asked to take over, until a leader proposes something.
    private NodeId successor;

    public void Sent(Place from, Member member, int life, NodeId to, Message message)
    {
        Mark(from, to, message);
        switch (message)
        {
            case Prepare m:
                CheckIssued(from, member, life, m.Ballot);
                break;
            case Accept m:
                if (IsFirst(m) && !IsAdopted(m))
                    invariants.ProposesNew(m.Entry, m.ChosenThrough);
                CheckIssued(from, member, life, m.Ballot);
                Propose(from, member, m);
                CheckMark(from, m.Ballot, m.First, m.ChosenThrough);
                break;
            // This message does not come from a leader. It only says how many slots are chosen.
            case Chosen m when m.Ballot == Ballot.None && m.First > m.Through:
                invariants.CheckChosenThrough(from, m.Through);
                break;
            case Chosen m:
                CheckIssued(from, member, life, m.Ballot);
                CheckMark(from, m.Ballot, m.First, m.Through);
                break;
            case Promise m:
                Raise(promises, member, m.Ballot);
                invariants.CheckChosenThrough(from, Math.Max(m.TrimmedThrough, m.ChosenThrough));
                break;
            case Accepted m:
                CheckPromise(promises, member, m.Ballot);
                break;
            case Learned m:
                invariants.CheckChosenThrough(from, m.Through);
                break;
        }
    }

    public void Writing(Member member, Event @event)
    {
        if (@event is EntryAccepted e && promises.TryGetValue(member, out var promised) && e.Ballot < promised)
            invariants.Break(LogInvariant.Promise, $"{member.Id} writes {e}, after it had promised {promised}");
    }

    public void Durable(Member member, Event @event)
    {
        switch (@event)
        {
            case Promised e:
                Raise(journaledPromises, member, e.Ballot);
                break;
            case EntryAccepted e:
                invariants.Holds(member, e.Slot, e.Entry);
                CheckPromise(journaledPromises, member, e.Ballot);
                Raise(journaledPromises, member, e.Ballot);
                CheckOneValueABallot(member.Id.ToString(), e.Slot, e.Ballot, e.Entry);
                Count(member, e);
                break;
            case EntryLearned e:
                invariants.Holds(member, e.Slot, e.Entry);
                invariants.CheckLearned($"{member.Id}'s journal", e.Slot, e.Entry);
                break;
            case LogTrimmed e:
                if (journaledPromises.TryGetValue(member, out var promised) && e.Promised < promised)
                    invariants.Break(LogInvariant.Promise, $"{member.Id}'s {e} says {e.Promised}, after it had promised {promised}");
                invariants.Trimmed(member, e.Through);
                invariants.CheckChosenThrough(new Place(member.Id, Role.Acceptor), e.Through);
                break;
        }
    }

    // Called before the witness records the message.
    private void Mark(Place from, NodeId to, Message message)
    {
        switch (message)
        {
            case Prepare m when !issued.Contains(m.Ballot):
                marks.Hit(Led);
                break;
            case Accept m:
                if (!leaders.ContainsKey(m.Ballot))
                {
                    marks.Hit(successor == from.Node, Transferred);
                    successor = default;
                }
                if (IsFirst(m))
                    MarkFirst(m);
                break;
            case Promise m when to != from.Node:
                marks.Hit(m.Next > 0, Page);
                marks.Hit(m.TrimmedThrough >= m.From, TrimmedSkipped);
                break;
            case Nack m:
                marks.Hit(leaders.ContainsKey(m.Ballot) ? LateAccept : LatePrepare);
                break;
            case TakeOver:
                marks.Hit(TookOver);
                successor = to;
                break;
        }
    }

    private void MarkFirst(Accept accept)
    {
        if (accept.Entry == Entry.NoOp)
        {
            marks.Hit(acceptors.Any(each => each.Key > accept.Slot && each.Value.Keys.Any(accepted => accepted < accept.Ballot)), Gap);
            return;
        }
        marks.Hit(IsAdopted(accept), Adopted);
        marks.Hit(IsAdopted(accept) && accept.Entry.Kind == EntryKind.Configuration, FenceAdopted);
        marks.Hit(accept.Entry.Kind == EntryKind.Batch && Batch.Decode(accept.Entry.Value).Commands.Count == 0, Ticked);
    }

    // True if the entry was proposed for the slot at a lower ballot.
    private bool IsAdopted(Accept accept) =>
        accepts.TryGetValue(accept.Slot, out var all) && all.Any(each => each.Key < accept.Ballot && each.Value == accept.Entry);

    // False for a copy of an earlier message.
    private bool IsFirst(Accept accept) => !proposals.ContainsKey((accept.Slot, accept.Ballot));

    // Another incarnation of a node may use a ballot at which the first incarnation was not elected. The ballot only matters once an entry
    // is proposed at it.
    private void CheckIssued(Place from, Member member, int life, Ballot ballot)
    {
        issued.Add(ballot);
        if (ballot.Node != from.Node)
            invariants.Break(LogInvariant.BallotsAreNotReused, $"{from} uses {ballot}, which is another's");
        else if (!lives.TryAdd((ballot, member.Incarnation), life) && lives[(ballot, member.Incarnation)] != life)
            invariants.Break(LogInvariant.BallotsAreNotReused, $"{from} uses {ballot}, which it had issued before it restarted");
    }

    private void Propose(Place from, Member member, Accept accept)
    {
        if (!leaders.TryAdd(accept.Ballot, member) && leaders[accept.Ballot] != member)
            invariants.Break(LogInvariant.BallotsAreNotReused, $"{from} proposes at {accept.Ballot}, at which another incarnation of it did");
        if (IsFirst(accept) && !IsAdopted(accept))
            invariants.UseUp(accept.Entry);
        CheckOneValueABallot(from.ToString(), accept.Slot, accept.Ballot, accept.Entry);
        if (!accepts.TryGetValue(accept.Slot, out var all))
            accepts.Add(accept.Slot, all = []);
        all.TryAdd(accept.Ballot, accept.Entry);
        invariants.Proposed(accept.Slot, accept.Entry);
        if (invariants.ChosenAt(accept.Slot) is { } already)
            CheckChosenStaysChosen(accept.Slot, already, accept.Ballot, accept.Entry);
    }

    private void CheckOneValueABallot(string who, ulong slot, Ballot ballot, Entry entry)
    {
        if (!proposals.TryAdd((slot, ballot), entry) && proposals[(slot, ballot)] != entry)
            invariants.Break(LogInvariant.OneValueABallot, $"{who} has {entry} at {ballot} in slot {slot}, where {proposals[(slot, ballot)]} was proposed");
    }

    private void CheckPromise(Dictionary<Member, Ballot> made, Member member, Ballot ballot)
    {
        if (made.TryGetValue(member, out var promise) && ballot < promise)
            invariants.Break(LogInvariant.Promise, $"{member.Id} accepted at {ballot}, after it had promised {promise}");
    }

    // A quorum of journals must hold exactly what the proposer says is chosen at its ballot.
    private void CheckMark(Place from, Ballot ballot, ulong first, ulong through)
    {
        invariants.CheckChosenThrough(from, through);
        var isContinued = checkedMarks.TryGetValue(ballot, out var done) && done.First <= first;
        checkedMarks[ballot] = (first, through);
        for (var slot = Math.Max(first, isContinued ? done.Through + 1 : 1UL); slot <= through; slot++)
        {
            if (proposals.TryGetValue((slot, ballot), out var entry))
                invariants.CheckLearned($"{from} at {ballot}", slot, entry);
            else
                invariants.Break(LogInvariant.Agreement, $"{from} says that {slot} was chosen at {ballot}, at which it proposed nothing there");
        }
    }

    private void CheckChosenStaysChosen(ulong slot, (Ballot Ballot, Entry Entry) at, Ballot ballot, Entry entry)
    {
        if (ballot > at.Ballot && entry != at.Entry)
            invariants.Break(LogInvariant.ChosenStaysChosen, $"{entry} was proposed at {ballot} in slot {slot}, where {at.Entry} was chosen at {at.Ballot}");
    }

    private void Count(Member member, EntryAccepted e)
    {
        if (!acceptors.TryGetValue(e.Slot, out var ballots))
            acceptors.Add(e.Slot, ballots = []);
        if (!ballots.TryGetValue(e.Ballot, out var nodes))
            ballots.Add(e.Ballot, nodes = []);
        var configuration = invariants.InForceAt(e.Slot).Configuration;
        if (!nodes.Add(member) || nodes.Count(configuration.Voters.Contains) < configuration.Rule.Phase2)
            return;
        invariants.Chosen(e.Slot, e.Ballot, e.Entry);
        foreach (var (ballot, entry) in accepts[e.Slot])
            CheckChosenStaysChosen(e.Slot, invariants.ChosenAt(e.Slot)!.Value, ballot, entry);
    }

    private static void Raise(Dictionary<Member, Ballot> made, Member member, Ballot ballot)
    {
        if (ballot > made.GetValueOrDefault(member))
            made[member] = ballot;
    }
}
