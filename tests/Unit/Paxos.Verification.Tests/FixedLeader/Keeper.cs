using System.Collections.Immutable;
using Paxos.Protocol;
using Paxos.Protocol.Log;
using Timer = Paxos.Protocol.Timer;

namespace Paxos.Verification.Tests.FixedLeader;

/// <summary>
/// Stores the log of one node. On the first voter it also leads: it writes each entry to its own journal before it sends it. So no slot can
/// ever get two entries.
/// </summary>
internal sealed class Keeper : ILeadingRole
{
    private readonly NodeId self;
    private readonly NodeId leader;
    private readonly LogOptions options;
    private readonly LeaderContext context;
    private readonly SortedDictionary<ulong, Entry> entries = [];
    private ulong last;
    private ulong chosenThrough;
    private ulong trimmedThrough;

    // Only on the leader: the votes for slots that are not chosen yet, and the slot of its first no-op.
    private readonly SortedDictionary<ulong, Quorum> votes = [];
    private ulong barrier;
    private LeaderService? service;

    public Keeper(NodeId self, Configuration first, LogOptions options)
    {
        this.self = self;
        this.options = options;
        leader = first.Voters[0].Id;
        context = new LeaderContext(self, first, options);
    }

    public NodeId Leader => self == leader && service is null ? default : leader;

    public Ballot Ballot => new(1, leader);

    public Configuration Configuration => context.Group.Configuration;

    public bool IsStanding => self == leader && service is null;

    public string Stage => self == leader ? "Leading" : "Following";

    public long QueuedBytes => context.Queue.Bytes;

    public ulong ProposedThrough => self == leader ? last : 0;

    public ulong ChosenThrough => self == leader ? chosenThrough : 0;

    public Member? Find(NodeId node) => Configuration.Find(node);

    public void Start(Now now, Effects effects)
    {
        effects.SendNow(self, new LogIsRead(chosenThrough));
        effects.SendNow(self, new LeaderIs(Leader, Ballot));
        if (self != leader)
            return;
        for (var slot = chosenThrough + 1; slot <= last; slot++)
            Propose(slot, effects);
        barrier = last + 1;
        Keep(barrier, Entry.NoOp, effects);
        Propose(barrier, effects);
        context.Retry.Start(effects);
    }

    public void On(Connectivity view, Now now, Effects effects)
    {
        context.Group.Connectivity = view;
        context.Clock.Follow(context.Group.HearsQuorum, now, effects);
    }

    public void On(NodeId from, Message message, Now now, Effects effects)
    {
        switch (message)
        {
            case Store m:
                if (m.Slot > chosenThrough && !entries.ContainsKey(m.Slot))
                    Keep(m.Slot, m.Entry, effects);
                Learn(from, m.ChosenThrough, effects);
                effects.Send(from, new Stored(m.Slot));
                break;
            case Stored m:
                Count(from, m.Slot, now, effects);
                break;
            case Final m:
                Learn(from, m.Through, effects);
                break;
            case Submit m when self != leader:
                effects.SendNow(from, new Refused(m.Id, Refusal.NotLeader, leader));
                break;
            case Submit m:
                if (context.Queue.TryAdd(from, m, context.Group, now, effects))
                    Propose(now, effects);
                break;
            // Only this leader can choose entries, so it need not ask the voters.
            case ConfirmRead m:
                effects.SendNow(from, service is null ? new Refused(m.Id, Refusal.NotLeader, Leader) : new ReadConfirmed(m.Id, chosenThrough));
                break;
            case Reconfigure m:
                effects.SendNow(from, new Refused(m.Id, Refusal.Conflict, Leader));
                break;
            case Transfer m:
                effects.SendNow(from, new Refused(m.Id, Refusal.Conflict, Leader));
                break;
            case Due m:
                context.Clock.OnDue(m, now, effects);
                break;
            case Applied m when IsStanding && m.Slot >= barrier:
                service = new LeaderService(context, new ProgressTracker(), m);
                context.Clock.Start(m.TimeMs, context.Group.HearsQuorum, now, effects);
                effects.SendNow(self, new LeaderIs(leader, Ballot));
                Propose(now, effects);
                break;
            case Fetch m when m.From <= trimmedThrough:
                effects.SendNow(from, new Trimmed(trimmedThrough));
                break;
            case Fetch m:
                Tell(from, m.From, effects);
                break;
            case Entries m:
                On(from, m, effects);
                break;
            case Trim m when m.Through > trimmedThrough:
                Forget(m.Through);
                effects.Persist(new StoreTrimmed(m.Through));
                break;
        }
    }

    public void OnTimer(Timer timer, Now now, Effects effects)
    {
        if (timer == Timer.Tick && context.Clock.OnTimer(now, effects))
            Propose(now, effects);
        if (timer != Timer.Retry)
            return;
        context.Retry.OnFired();
        foreach (var slot in votes.Keys)
            Send(slot, effects);
        Announce(effects);
        if (IsStanding && chosenThrough >= barrier)
            effects.SendNow(self, new WhenApplied(barrier));
        context.Retry.Start(effects);
    }

    private void Propose(Now now, Effects effects)
    {
        context.Queue.RefuseOverdue(self, now.MonotonicMs, effects);
        while (votes.Count < options.Window && service?.NextEntry(Ballot, votes.Count, now) is { } entry)
        {
            Keep(last + 1, entry, effects);
            Propose(last, effects);
        }
    }

    private void Propose(ulong slot, Effects effects)
    {
        votes.Add(slot, new Quorum(Configuration));
        Send(slot, effects);
    }

    // These messages leave only when the entry is on the leader's own disk.
    private void Send(ulong slot, Effects effects)
    {
        foreach (var node in Configuration.Everyone)
        {
            if (node == self)
                effects.Send(self, new Stored(slot));
            else if (!votes[slot].Contains(node))
                effects.Send(node, new Store(slot, entries[slot], chosenThrough));
        }
    }

    private void Count(NodeId from, ulong slot, Now now, Effects effects)
    {
        if (!votes.TryGetValue(slot, out var voters) || !voters.Add(from))
            return;
        votes[slot] = voters;
        var before = chosenThrough;
        while (votes.TryGetValue(chosenThrough + 1, out var next) && next.Count >= Configuration.Rule.Phase2)
            votes.Remove(++chosenThrough);
        if (chosenThrough == before)
            return;
        Tell(self, before + 1, effects);
        if (before < barrier && barrier <= chosenThrough)
            effects.SendNow(self, new WhenApplied(barrier));
        Announce(effects);
        Propose(now, effects);
    }

    private void Announce(Effects effects)
    {
        foreach (var node in Configuration.Everyone)
        {
            if (node != self)
                effects.SendNow(node, new Final(chosenThrough));
        }
    }

    private void Learn(NodeId from, ulong through, Effects effects)
    {
        var before = chosenThrough;
        Advance(through);
        if (chosenThrough > before)
            Tell(self, before + 1, effects);
        if (chosenThrough < through)
            effects.SendNow(self, new Missing(chosenThrough + 1, through, from));
    }

    // The answer to a Fetch of this node's learner.
    private void On(NodeId from, Entries message, Effects effects)
    {
        if (message.First > chosenThrough + 1)
        {
            effects.SendNow(self, new Missing(chosenThrough + 1, message.Last, from));
            return;
        }
        for (var i = 0; i < message.Items.Count; i++)
        {
            if (message.First + (ulong)i is var slot && slot > chosenThrough && !entries.ContainsKey(slot))
                Keep(slot, message.Items[i], effects);
        }
        var before = chosenThrough;
        Advance(message.Last);
        Tell(self, before + 1, effects);
        effects.Send(self, new Kept());
    }

    private void Tell(NodeId to, ulong from, Effects effects)
    {
        var items = ImmutableArray.CreateBuilder<Entry>();
        var size = 0;
        for (var slot = from; slot <= chosenThrough && (to == self || size <= options.PageBytes); slot++)
        {
            items.Add(entries[slot]);
            size += entries[slot].Size;
        }
        if (items.Count > 0)
            effects.SendNow(to, new Entries(from, items.ToImmutable()));
    }

    private void Keep(ulong slot, Entry entry, Effects effects)
    {
        Put(slot, entry);
        effects.Persist(new EntryStored(slot, entry, chosenThrough));
    }

    private void Put(ulong slot, Entry entry)
    {
        entries[slot] = entry;
        last = Math.Max(last, slot);
    }

    private void Advance(ulong through)
    {
        while (chosenThrough < through && entries.ContainsKey(chosenThrough + 1))
            chosenThrough++;
    }

    private void Forget(ulong through)
    {
        foreach (var slot in entries.Keys.TakeWhile(slot => slot <= through).ToList())
            entries.Remove(slot);
        trimmedThrough = through;
        chosenThrough = Math.Max(chosenThrough, through);
        last = Math.Max(last, through);
    }

    public void Recover(Event @event)
    {
        if (@event is EntryStored stored && stored.Slot > trimmedThrough)
        {
            Put(stored.Slot, stored.Entry);
            Advance(stored.ChosenThrough);
        }
        else if (@event is StoreTrimmed trimmed && trimmed.Through > trimmedThrough)
        {
            Forget(trimmed.Through);
        }
    }

    public void Write(CanonicalWriter writer)
    {
        context.Write(writer);
        foreach (var number in (ReadOnlySpan<ulong>)[last, chosenThrough, trimmedThrough, barrier])
            writer.Number(number);
        writer.Number((ulong)entries.Count);
        foreach (var (slot, entry) in entries)
        {
            writer.Number(slot);
            entry.Write(writer);
        }
        writer.Number((ulong)votes.Count);
        foreach (var (slot, voters) in votes)
        {
            writer.Number(slot);
            voters.Write(writer);
        }
        writer.Flag(service is not null);
        service?.Write(writer);
    }

    public void Read(ref CanonicalReader reader)
    {
        context.Read(ref reader);
        (last, chosenThrough, trimmedThrough, barrier) = (reader.Number(), reader.Number(), reader.Number(), reader.Number());
        for (var count = reader.Number(); count > 0; count--)
            entries.Add(reader.Number(), Entry.Read(ref reader));
        for (var count = reader.Number(); count > 0; count--)
            votes.Add(reader.Number(), Quorum.Read(Configuration, ref reader));
        if (!reader.Flag())
            return;
        service = new LeaderService(context, new ProgressTracker(), new Applied(0, 0));
        service.Read(ref reader);
    }
}
