using System.Collections.Immutable;

namespace Paxos.Protocol.SingleDecree;

/// <summary>
/// Decides whether the acceptors of this node vote, and in which epoch. When the voters change, all instances of the node move to the new
/// epoch together. An epoch here is a <see cref="Configuration.VoterEpoch"/>.
/// </summary>
/// <remarks>
/// <para>
/// Without a move, an instance could be decided twice. Suppose that {a, c} of the voters {a, b, c} choose a value. Then an empty node d
/// replaces a, and {b, d} choose another value. So each voter of a new epoch e' = e + 1 first asks the voters of e to seal e, and takes
/// over what they hold (<see cref="Copy"/>). Then it opens e', which means that it votes there. Each step is durable before a message
/// depends on it.
/// </para>
/// <list type="number">
/// <item>A node votes in e only after it has opened e and before it seals e. Votes are the answers to Prepare, Accept and Query. A node
/// seals its last open epoch before it takes anything over.</item>
/// <item>A node answers a Copy for e' only if it has sealed e or opened e'. It answers with what it holds at that time.</item>
/// <item>A node opens e' when it has all pages of (i) one node that has opened e', or (ii) enough voters of e that have sealed e. They must
/// share a voter with every quorum of e, and one of them must have opened e. The node counts itself.</item>
/// <item>Ballots of e' are higher than those of e. What was accepted in e does not count as accepted in e'.</item>
/// </list>
/// <para>
/// Proof that nothing is decided twice. A node covers epoch k if, for each proposal (b, v) that was chosen in k or earlier, it knows the
/// chosen value v or holds a proposal of ballot b or higher. By induction over the ballots and the openings: (A) Every Accept above the
/// ballot of a chosen (b, v) carries v. (B) A node that has opened e covers e - 1.
/// </para>
/// <para>
/// (A) A proposer adopts the highest proposal of a phase-1 quorum of e. If (b, v) was chosen in e, this is ordinary Paxos. Otherwise, (B)
/// says that each node of the quorum reports a proposal of ballot b or higher, which carries v.
/// </para>
/// <para>
/// (B) In case (i), the pages contain what the other node covers. In case (ii), if (b, v) was chosen in e - 1, one of the nodes that sealed
/// e - 1 had accepted it before. So its pages contain (b, v) or a higher proposal. What was chosen earlier is covered by the node that has
/// opened e - 1.
/// </para>
/// <para>
/// For progress, nodes move through all epochs in order, and skip an epoch only if it is over. The next change of the voters should wait
/// until a quorum has opened e.
/// </para>
/// </remarks>
internal sealed class Epochs
{
    private readonly Member self;
    private readonly RetryDelays delays;
    private readonly SortedDictionary<NodeId, EpochSource> sources = [];

    private Configuration? opened;
    private uint sealedThrough;

    // The configurations that this node has yet to open, by epoch.
    private readonly SortedDictionary<uint, Configuration> pending = [];
    private Configuration? target;

    // Epochs up to this one are over, because a node has opened a later one.
    private uint overThrough;

    // The configuration before the target. Null until a node that has opened it reports it.
    private Configuration? preceding;
    private TimeSpan patience;

    // True if the journal of this class contains the open configuration. The first one is initially only in the journal of Formation.
    private bool isWritten;

    /// <param name="first">The configuration with which this node was formed. In the first epoch, its voters vote from the start.</param>
    public Epochs(Member self, Configuration first, RetryDelays delays)
    {
        this.self = self;
        this.delays = delays;
        patience = delays.Base;
        if (first.VoterEpoch == 1 && first.Voters.Contains(self))
            opened = first;
        else
            Hear(first);
    }

    /// <summary>The last epoch that this node has opened, or 0.</summary>
    public uint OpenEpoch => opened?.VoterEpoch ?? 0;

    /// <summary>The epoch in which this node votes, or 0.</summary>
    public uint VotingEpoch => OpenEpoch > sealedThrough ? OpenEpoch : 0;

    public bool IsMoving => target is not null;

    /// <summary>True if the last epoch that this node has opened keeps its chosen values in the store.</summary>
    public bool HasStore => opened?.HasStore == true;

    /// <summary>Returns true if the move waits for <see cref="OnTaken"/> with this page.</summary>
    public bool IsTaking(CopiesArrived page) => page.Epoch == target?.VoterEpoch
        && sources.TryGetValue(page.Source.Id, out var source)
        && source.Member == page.Source && source.IsTaking && source.After == page.After && source.Extent == page.Extent;

    /// <summary>The journal has been read. This node begins an unfinished move again.</summary>
    public void Start(Effects effects)
    {
        if (opened is not null && !isWritten)
            effects.Persist(new EpochOpened(opened));
        isWritten = true;
        if (VotingEpoch > 0)
            effects.Tell(new EpochIsOpen(VotingEpoch));
        target = null;
        Advance(effects);
    }

    public void Move(Configuration next, Effects effects)
    {
        Hear(next);
        Advance(effects);
    }

    private void Hear(Configuration next)
    {
        if (next.Voters.Contains(self))
            pending.TryAdd(next.VoterEpoch, next);
    }

    private void Advance(Effects effects)
    {
        var done = Math.Max(Math.Max(OpenEpoch, sealedThrough), overThrough);
        foreach (var epoch in pending.Keys.Where(epoch => epoch <= done).ToArray())
            pending.Remove(epoch);
        var next = pending.Values.FirstOrDefault();
        if (next?.VoterEpoch == target?.VoterEpoch)
            return;
        target = next;
        sources.Clear();
        preceding = null;
        if (target is null)
            effects.StopTimer(Timer.Retry);
        else
            Begin(target, effects);
    }

    private void Begin(Configuration next, Effects effects)
    {
        patience = delays.Base;
        // Otherwise, what the node takes over would count as a vote in the epoch that it leaves.
        Seal(OpenEpoch + 1, effects);
        if (OpenEpoch + 1 == next.VoterEpoch)
            preceding = opened;
        Ask(next, effects);
        OpenWhenCovered(next, effects);
    }

    public void On(NodeId from, Message message, Effects effects)
    {
        switch (message)
        {
            case Copy m:
                On(from, m, effects);
                break;
            case Copies m when m.Source.Id == from && m.Epoch == target?.VoterEpoch:
                On(m, target, effects);
                break;
        }
    }

    private void On(NodeId from, Copy copy, Effects effects)
    {
        // This node has already opened a later epoch, so the sender can skip its own.
        if (OpenEpoch > copy.Epoch)
            effects.Send(from, new Copies(copy.Epoch, self, opened, copy.After, 0, false, default));
        // A page has only the open instances, so a sender that ignores the store would take it for all decisions.
        if (OpenEpoch > copy.Epoch || copy.IgnoresStore)
            return;
        // Before it answers, this node must promise never to vote below that epoch again.
        if (OpenEpoch < copy.Epoch && sealedThrough + 1 < copy.Epoch)
        {
            if (OpenEpoch + 1 != copy.Epoch && !copy.IsPreceded)
                return;
            Seal(copy.Epoch, effects);
            Advance(effects);
        }
        effects.Tell(new PageWanted(from, copy.Epoch, opened, copy.After));
    }

    private void Seal(uint next, Effects effects)
    {
        if (sealedThrough >= next - 1)
            return;
        sealedThrough = next - 1;
        effects.Persist(new EpochSealed(sealedThrough));
    }

    /// <summary>The host has read a page of the node's own instances. It contains only what is durable.</summary>
    public void OnPage(
        PageWanted page, ulong next, bool isLast, EquatableArray<InstanceCopy> items, Effects effects, ulong storedThrough = 0) =>
        effects.Send(page.To, new Copies(page.Epoch, self, page.Opened, page.After, next, isLast, items) { StoredThrough = storedThrough });

    private void On(Copies copies, Configuration next, Effects effects)
    {
        if (copies.Opened is { } later && later.VoterEpoch > next.VoterEpoch)
        {
            overThrough = later.VoterEpoch - 1;
            Hear(later);
            Advance(effects);
            return;
        }
        if (copies.After == 0 && (!sources.TryGetValue(copies.Source.Id, out var known) || known.Member != copies.Source))
            sources[copies.Source.Id] = new EpochSource(copies.Source, copies.Opened?.VoterEpoch ?? 0);
        if (!sources.TryGetValue(copies.Source.Id, out var source)
            || source.Member != copies.Source || source.IsComplete || source.IsTaking || source.After != copies.After)
        {
            return;
        }
        // This answers a request from before a restart. The source had not opened its epoch yet, so the page may lack decisions.
        if ((copies.Opened?.VoterEpoch ?? 0) < source.OpenEpoch)
            return;
        source.IsTaking = true;
        source.Next = copies.Next;
        source.IsLast = copies.IsLast;
        if (preceding is null && source.OpenEpoch + 1 == next.VoterEpoch)
        {
            preceding = copies.Opened;
            Seal(next.VoterEpoch, effects);
            Ask(next, effects);
        }
        effects.Tell(new CopiesArrived(copies.Epoch, copies.Source, copies.After, copies.Items)
        {
            StoredThrough = copies.StoredThrough,
            Extent = source.Extent,
        });
    }

    /// <summary>The acceptors have taken over the page, and their writes are durable.</summary>
    public void OnTaken(CopiesArrived page, Effects effects)
    {
        if (target is not { } next || !IsTaking(page))
            return;
        var source = sources[page.Source.Id];
        source.IsTaking = false;
        source.After = source.Next;
        source.IsComplete = source.IsLast;
        if (!source.IsComplete)
            effects.Send(page.Source.Id, new Copy(next.VoterEpoch, source.After, preceding is not null) { HasStore = next.HasStore });
        OpenWhenCovered(next, effects);
    }

    private void OpenWhenCovered(Configuration next, Effects effects)
    {
        if (!IsCovered(next))
            return;
        opened = next;
        effects.Persist(new EpochOpened(next));
        effects.Tell(new EpochIsOpen(next.VoterEpoch));
        Advance(effects);
    }

    // Rule 3 above.
    private bool IsCovered(Configuration next)
    {
        foreach (var source in sources.Values)
        {
            if (source.IsComplete && source.OpenEpoch == next.VoterEpoch)
                return true;
        }
        if (preceding is null)
            return false;
        var quorum = new Quorum(preceding);
        var wasOpen = false;
        if (preceding.Voters.Contains(self))
        {
            quorum.Add(self.Id);
            wasOpen = OpenEpoch == preceding.VoterEpoch;
        }
        foreach (var source in sources.Values)
        {
            // A node that lost its disk did not vote, even if it has the name of a voter.
            if (!source.IsComplete || !preceding.Voters.Contains(source.Member))
                continue;
            quorum.Add(source.Member.Id);
            wasOpen |= source.OpenEpoch == preceding.VoterEpoch;
        }
        return wasOpen && quorum.MeetsEveryQuorum;
    }

    public void OnRetry(Effects effects)
    {
        if (target is null)
            return;
        patience = delays.After(patience);
        Ask(target, effects);
    }

    private void Ask(Configuration next, Effects effects)
    {
        foreach (var node in Voters(next))
        {
            if (node == self.Id)
                continue;
            // Complete sources are asked again too, because this move is over if one of them has opened a later epoch.
            var source = sources.GetValueOrDefault(node);
            if (source is null or { IsTaking: false })
                effects.Send(node, new Copy(next.VoterEpoch, source?.After ?? 0, preceding is not null) { HasStore = next.HasStore });
        }
        effects.StartTimer(Timer.Retry, patience, patience * 1.5);
    }

    private ImmutableSortedSet<NodeId> Voters(Configuration next) =>
        [.. next.Voters.Concat(opened?.Voters ?? []).Concat(preceding?.Voters ?? []).Select(voter => voter.Id)];

    public void Recover(Event @event)
    {
        switch (@event)
        {
            case EpochSealed e:
                sealedThrough = Math.Max(sealedThrough, e.Epoch);
                break;
            case EpochOpened e when e.Configuration.VoterEpoch == OpenEpoch:
                isWritten = true;
                break;
            case EpochOpened e when e.Configuration.VoterEpoch > OpenEpoch:
                opened = e.Configuration;
                isWritten = true;
                break;
        }
    }

    public void Write(CanonicalWriter writer)
    {
        Write(writer, opened);
        writer.Number(sealedThrough);
        writer.Number((ulong)pending.Count);
        foreach (var configuration in pending.Values)
            Write(writer, configuration);
        Write(writer, target);
        writer.Number(overThrough);
        Write(writer, preceding);
        writer.Duration(patience);
        writer.Number((ulong)sources.Count);
        foreach (var source in sources.Values)
            source.Write(writer);
    }

    public void Read(ref CanonicalReader reader)
    {
        opened = ReadConfiguration(ref reader);
        sealedThrough = (uint)reader.Number();
        pending.Clear();
        for (var count = reader.Number(); count > 0; count--)
            Hear(ReadConfiguration(ref reader)!);
        target = ReadConfiguration(ref reader);
        overThrough = (uint)reader.Number();
        preceding = ReadConfiguration(ref reader);
        patience = reader.Duration();
        sources.Clear();
        for (var count = reader.Number(); count > 0; count--)
        {
            var source = EpochSource.Read(ref reader);
            sources.Add(source.Member.Id, source);
        }
    }

    private static void Write(CanonicalWriter writer, Configuration? configuration) => writer.Value(configuration?.Encode());

    private static Configuration? ReadConfiguration(ref CanonicalReader reader) =>
        reader.Value() is { } value ? Configuration.Decode(value) : null;
}
