using Paxos.Protocol;
using Paxos.Protocol.Log;

namespace Paxos.Scenarios.Invariants;

/// <summary>
/// Watches the history of one log, and names the first invariant that it breaks. It sees messages, journals, applied entries and answers,
/// but never the state of a role. The <see cref="IWitness"/> of the protocol tells it what was proposed and chosen.
/// </summary>
internal sealed class LogInvariants
{
    private readonly Func<long> nowUs;
    private readonly IWitness witness;
    private readonly SortedList<ulong, Configuration> configurations;
    private readonly HashSet<Value> submitted = [];

    // For each command, the number of copies that clients have sent and that were neither refused nor proposed yet.
    private readonly Dictionary<Value, int> copies = [];
    private readonly HashSet<Entry> reconfigurations = [];
    private readonly Dictionary<ulong, (Ballot Ballot, Entry Entry)> chosen = [];
    private readonly Dictionary<(ulong Slot, Entry Entry), ulong> proposedAtMs = [];
    private readonly Dictionary<(Member Member, ulong Slot), Entry> held = [];
    private readonly Dictionary<Member, ulong> trimmed = [];
    private readonly Dictionary<ulong, ulong> digests = [];
    private readonly List<(ulong FromMs, ulong ToMs)> withoutQuorum = [];
    private (Ballot Ballot, ulong TimeMs, ulong ProposedMs) lastStamp;

    /// <param name="nowUs">The time, in microseconds.</param>
    /// <param name="protocol">The protocol that keeps the log.</param>
    /// <param name="marks">Counts rare events.</param>
    public LogInvariants(Configuration genesis, Func<long> nowUs, TestedProtocol protocol, Marks marks)
    {
        this.nowUs = nowUs;
        configurations = new SortedList<ulong, Configuration> { [0] = genesis };
        witness = protocol.CreateWitness(this, marks);
    }

    /// <summary>Null: the protocol has no terms.</summary>
    public ITermWitness? Terms => witness as ITermWitness;

    /// <summary>Called when an entry is proposed for the first time, with the last slot that the leader knows to be chosen.</summary>
    public Action<Entry, ulong>? Proposing { get; set; }

    /// <summary>The first broken invariant. Null: all invariants hold.</summary>
    public BrokenLogInvariant? Broken { get; private set; }

    /// <summary>The highest slot that any learner has applied.</summary>
    public ulong LearnedThrough { get; private set; }

    /// <summary>All slots up to this one are chosen, even if no node knows it yet.</summary>
    public ulong ChosenThrough { get; private set; }

    /// <summary>The newest configuration that is chosen.</summary>
    public Configuration Newest => configurations.Values[^1];

    /// <summary>Returns the configuration that is in force in this slot, and the slot of that configuration's own entry.</summary>
    public (Configuration Configuration, ulong Slot) InForceAt(ulong slot)
    {
        var i = configurations.Count - 1;
        while (configurations.Keys[i] > 0 && configurations.Keys[i] >= slot)
            i--;
        return (configurations.Values[i], configurations.Keys[i]);
    }

    /// <summary>The first configuration with the voters of this epoch.</summary>
    public Configuration InVoterEpoch(uint epoch) => configurations.Values.First(each => each.VoterEpoch == epoch);

    /// <summary>A client has sent a copy of these commands.</summary>
    public void Submitted(EquatableArray<Value> commands)
    {
        foreach (var command in commands.AsSpan())
        {
            submitted.Add(command);
            copies[command] = copies.GetValueOrDefault(command) + 1;
        }
    }

    public void Submitted(Configuration next) => reconfigurations.Add(Entry.Of(next));

    /// <summary>A copy of these commands was refused.</summary>
    public void Refused(EquatableArray<Value> commands)
    {
        foreach (var command in commands.AsSpan())
            UseUp(command, "refused");
    }

    public void ReadConfirmed(NodeId by, ulong slot, ulong least)
    {
        if (slot < least)
            Break(LogInvariant.Linearizable, $"{by} confirmed a read at {slot}, but {least} had been learned before it was asked");
    }

    /// <inheritdoc cref="IWitness.Sent"/>
    public void Sent(Place from, Member member, int life, NodeId to, Message message)
    {
        witness.Sent(from, member, life, to, message);
        switch (message)
        {
            case Entries m:
                for (var i = 0; i < m.Items.Count; i++)
                    CheckLearned(from.ToString(), m.First + (ulong)i, m.Items[i]);
                break;
            case Trimmed m:
                CheckChosenThrough(from, m.Through);
                break;
        }
    }

    /// <inheritdoc cref="IWitness.Writing"/>
    public void Writing(Member member, Event @event) => witness.Writing(member, @event);

    /// <inheritdoc cref="IWitness.Durable"/>
    public void Durable(Member member, Event @event) => witness.Durable(member, @event);

    /// <inheritdoc cref="IWitness.Restarted"/>
    public void Restarted(Member member) => witness.Restarted(member);

    /// <summary>A leader is about to propose an entry that nobody has proposed for this slot.</summary>
    /// <param name="chosenThrough">The last slot that the leader knows to be chosen.</param>
    public void ProposesNew(Entry entry, ulong chosenThrough) => Proposing?.Invoke(entry, chosenThrough);

    /// <summary>A leader has proposed an entry.</summary>
    public void Proposed(ulong slot, Entry entry)
    {
        CheckValidity(entry);
        proposedAtMs.TryAdd((slot, entry), (ulong)nowUs() / 1000);
    }

    /// <summary>The journal of this member has this entry.</summary>
    public void Holds(Member member, ulong slot, Entry entry) => held[(member, slot)] = entry;

    /// <summary>This member has all slots up to this one in a durable snapshot.</summary>
    public void Trimmed(Member member, ulong through) => trimmed[member] = through;

    /// <summary>Returns true if this member has the chosen entry of this slot on its disk.</summary>
    public bool HasOnDisk(Member member, ulong slot) =>
        slot <= trimmed.GetValueOrDefault(member) || (held.TryGetValue((member, slot), out var entry) && entry == ChosenAt(slot)?.Entry);

    /// <summary>A quorum of journals has this entry.</summary>
    public void Chosen(ulong slot, Ballot ballot, Entry entry)
    {
        if (chosen.TryGetValue(slot, out var already))
        {
            if (already.Entry != entry)
                Break(LogInvariant.Agreement, $"slot {slot}: {entry} is chosen at {ballot}, and {already.Entry} was at {already.Ballot}");
            if (ballot < already.Ballot)
                chosen[slot] = (ballot, entry);
            return;
        }
        var configuration = InForceAt(slot).Configuration;
        chosen.Add(slot, (ballot, entry));
        while (chosen.ContainsKey(ChosenThrough + 1))
            ChosenThrough++;
        // A configuration whose epoch is not higher comes from a deposed leader. It never comes into force.
        if (entry.Kind == EntryKind.Configuration && Configuration.Decode(entry.Value) is var next && next.Epoch > configuration.Epoch)
            configurations.Add(slot, next);
    }

    /// <summary>A learner is about to apply an entry.</summary>
    /// <param name="after">The last slot that the state machine has applied.</param>
    /// <param name="digest">The digest of the state after that slot.</param>
    public void Applying(NodeId node, ulong slot, Entry entry, ulong after, ulong digest)
    {
        if (slot != after + 1)
            Break(LogInvariant.Prefix, $"{node} applied {slot} after {after}");
        CheckLearned(node.ToString(), slot, entry);
        CheckState(node, after, digest);
        if (slot <= LearnedThrough)
            return;
        LearnedThrough = slot;
        if (entry.Kind == EntryKind.Batch && Broken is null)
            CheckTime(slot, Batch.Decode(entry.Value), ProposedMs(slot, entry));
    }

    /// <summary>Checks that the state after a slot is the same on every node.</summary>
    public void CheckState(NodeId node, ulong slot, ulong digest)
    {
        if (!digests.TryAdd(slot, digest) && digests[slot] != digest)
            Break(LogInvariant.Prefix, $"the state of {node} after {slot} is another than it was elsewhere");
    }

    /// <summary>Records a period in which no leader heard a quorum. Every leader had noticed this when the period began.</summary>
    public void QuorumWasLost(long fromUs, long toUs) => withoutQuorum.Add(((ulong)fromUs / 1000, (ulong)toUs / 1000));

    /// <summary>Returns the time when this entry was first proposed for the slot, in milliseconds.</summary>
    public ulong ProposedMs(ulong slot, Entry entry) => proposedAtMs[(slot, entry)];

    public (Ballot Ballot, Entry Entry)? ChosenAt(ulong slot) => chosen.TryGetValue(slot, out var at) ? at : null;

    // A batch contains the time of its first proposal. A batch that a deposed leader left behind does not advance the log's time.
    private void CheckTime(ulong slot, Batch batch, ulong proposedMs)
    {
        if (batch.Ballot < lastStamp.Ballot)
            return;
        var passed = proposedMs - Math.Min(proposedMs, lastStamp.ProposedMs);
        foreach (var (from, to) in withoutQuorum)
        {
            if (lastStamp.ProposedMs <= from && to <= proposedMs)
                passed -= to - from;
        }
        if (batch.TimeMs > lastStamp.TimeMs + passed + 1)
        {
            Break(
                LogInvariant.TimeIsNotAhead,
                $"{slot} carries time {batch.TimeMs}, proposed at {proposedMs} ms, after {lastStamp.TimeMs}, proposed at {lastStamp.ProposedMs} ms; with a quorum {passed} ms had passed");
        }
        lastStamp = (batch.Ballot, Math.Max(batch.TimeMs, lastStamp.TimeMs), proposedMs);
    }

    private void CheckValidity(Entry entry)
    {
        if (entry.Kind == EntryKind.Batch)
        {
            foreach (var command in Batch.Decode(entry.Value).Commands.AsSpan())
            {
                if (!submitted.Contains(command) && !IsOfLeader(command))
                    Break(LogInvariant.Validity, $"nobody asked for {command}");
            }
        }
        else if (entry.Kind == EntryKind.Configuration && !reconfigurations.Contains(entry) && !IsPromotion(Configuration.Decode(entry.Value)))
        {
            Break(LogInvariant.Validity, $"nobody asked for {entry}");
        }
    }

    // A leader proposes these commands without a client. It may propose one again that the generated old data contains.
    private static bool IsOfLeader(Value command) =>
        Command.Decode(command) is Command.UseRules or Command.UseSettings or Command.UseVersion;

    // The leader promotes added nodes by itself, so no client has asked for this configuration.
    private bool IsPromotion(Configuration next) =>
        configurations.Values.Any(before => before.Epoch + 1 == next.Epoch && before.Joining.Any(node => before.Promote(node).Equals(next)));

    /// <summary>
    /// A copy of each command in this entry is proposed. No more copies may be proposed or refused than clients have sent.
    /// </summary>
    public void UseUp(Entry entry)
    {
        if (entry.Kind != EntryKind.Batch)
            return;
        foreach (var command in Batch.Decode(entry.Value).Commands.AsSpan())
            UseUp(command, "proposed");
    }

    private void UseUp(Value command, string how)
    {
        if (!copies.TryGetValue(command, out var left))
            return;
        copies[command] = left - 1;
        if (left == 0 && !IsOfLeader(command))
            Break(LogInvariant.RefusedIsNotProposed, $"more copies of {Command.Describe(command)} were proposed or refused than had been sent; this one was {how}");
    }

    /// <summary>A node says that all slots up to this one are chosen.</summary>
    public void CheckChosenThrough(Place from, ulong through)
    {
        if (through > ChosenThrough)
            Break(LogInvariant.AcknowledgedIsDurable, $"{from} says that all through {through} is chosen, but {ChosenThrough + 1} is in no quorum of journals");
    }

    /// <summary>A node says that this entry is chosen.</summary>
    public void CheckLearned(string who, ulong slot, Entry entry)
    {
        if (!chosen.TryGetValue(slot, out var at))
            Break(LogInvariant.AcknowledgedIsDurable, $"{who} learned {entry} in slot {slot}, which no quorum of journals holds");
        else if (at.Entry != entry)
            Break(LogInvariant.Agreement, $"{who} learned {entry} in slot {slot}, where {at.Entry} was chosen at {at.Ballot}");
    }

    public void Break(LogInvariant invariant, string what) => Broken ??= new BrokenLogInvariant(invariant, what);
}
