using System.Collections.Immutable;
using Paxos.Protocol.Log;

namespace Paxos.Protocol.MultiPaxos;

/// <summary>
/// Stores the log. One promise covers all slots. The acceptor passes chosen entries to the learner of its node, in order. It counts no
/// votes, so it needs no configuration.
/// </summary>
internal sealed class Acceptor(NodeId self, LogOptions options) : IJournaledRole, IStoredLog
{
    private readonly Dictionary<ulong, Slotted> entries = [];
    private Ballot promised;
    private ulong trimmedThrough;

    // All slots up to this one are chosen, and their entries are here or trimmed. The journal has this number only as a hint.
    private ulong chosenThrough;

    // The highest ballot whose node was seen to lead.
    private Ballot leading;
    private ulong lastSlot;

    // This acceptor has promised nothing since it read its journal.
    private bool isRemembered;

    private readonly record struct Slotted(Ballot Ballot, Entry Entry);

    ulong IStoredLog.TrimmedThrough => trimmedThrough;

    ulong IStoredLog.CertainThrough => chosenThrough;

    public void Start(Now now, Effects effects)
    {
        isRemembered = promised != Ballot.None;
        effects.SendNow(self, new LogIsRead(chosenThrough));
    }

    public void On(NodeId from, Message message, Now now, Effects effects)
    {
        switch (message)
        {
            case Prepare m:
                On(from, m, effects);
                break;
            case Accept m:
                On(from, m, now, effects);
                break;
            case Chosen m:
                On(from, m, effects);
                break;
            case Confirm m:
                // The answer is true even if the promise is not durable yet, so it need not wait for the write.
                // A lower promise confirms too. An acceptor that has missed the election promises only with the next write.
                effects.SendNow(from, m.Ballot >= promised ? new Confirmed(m.Ballot, m.Round) : new Nack(m.Ballot, promised));
                break;
            case Vouch m when from == self:
                effects.SendNow(m.Leader, new ConfirmRead(m.Id) { Vouched = promised });
                break;
            case Fetch m:
                On(from, m, effects);
                break;
            case Entries m when from != self:
                On(from, m, effects);
                break;
            case Trim m when from == self:
                Trim(m.Through, effects);
                break;
            case Observe when from == self:
                effects.SendNow(self, new Observed(promised, leading == promised, isRemembered && leading != promised));
                break;
        }
    }

    /// <summary>Phase 1b, for all slots.</summary>
    private void On(NodeId from, Prepare prepare, Effects effects)
    {
        // The acceptor never lowers its promise. Otherwise, it could accept an entry that the proposer of the higher ballot has not seen.
        if (prepare.Ballot < promised)
        {
            effects.SendNow(from, new Nack(prepare.Ballot, promised));
            return;
        }
        // A repeated Prepare, or one for the next page, is answered without another write.
        if (prepare.Ballot > promised)
        {
            Promise(prepare.Ballot);
            effects.Persist(new Promised(promised));
            effects.SendNow(self, new Observed(promised, IsLeading: false));
        }
        effects.Send(from, Page(prepare.Ballot, prepare.From == 0 ? chosenThrough + 1 : prepare.From));
    }

    // The pages of a promise fit together, although other messages arrive between them. Nobody else can propose at this ballot, and after a
    // higher promise there is no next page. Entries that are learned or trimmed in between are chosen.
    private Promise Page(Ballot ballot, ulong from)
    {
        var page = ImmutableArray.CreateBuilder<Proposal>();
        var next = 0UL;
        var size = 0;
        for (var slot = Math.Max(from, trimmedThrough + 1); slot <= lastSlot; slot++)
        {
            if (!entries.TryGetValue(slot, out var accepted))
                continue;
            if (page.Count > 0 && size + accepted.Entry.Size > options.PageBytes)
            {
                next = slot;
                break;
            }
            size += accepted.Entry.Size;
            page.Add(new Proposal(slot, accepted.Ballot, accepted.Entry));
        }
        return new Promise(ballot, from, page.ToImmutable(), next, trimmedThrough, chosenThrough);
    }

    /// <summary>Phase 2b.</summary>
    private void On(NodeId from, Accept accept, Now now, Effects effects)
    {
        // The proposer of the higher ballot relies on this entry not being accepted any more.
        if (accept.Ballot < promised)
        {
            effects.SendNow(from, new Nack(accept.Ballot, promised));
            return;
        }
        See(accept.Ballot, effects);
        // First, so that chosen entries do not wait until the new entry is written.
        Learn(from, accept.Ballot, accept.First, accept.ChosenThrough, effects);
        if (accept.Slot <= chosenThrough)
        {
            // This can only be the chosen entry again.
            if (accept.Ballot > promised)
            {
                Promise(accept.Ballot);
                effects.Persist(new Promised(promised));
            }
        }
        else if (!entries.TryGetValue(accept.Slot, out var accepted) || accepted.Ballot != accept.Ballot)
        {
            // To accept is also to promise, because this acceptor may not have been in the phase-1 quorum of the ballot.
            Promise(accept.Ballot);
            Put(accept.Slot, new Slotted(accept.Ballot, accept.Entry));
            effects.Persist(new EntryAccepted(accept.Ballot, accept.Slot, accept.Entry, chosenThrough));
        }
        else
        {
            Assertion.Holds(accepted.Entry == accept.Entry, Assertion.OneValueABallot, "A leader has proposed two entries for one slot at one ballot.");
        }
        effects.Send(from, new Accepted(accept.Ballot, accept.Slot) { CanWait = from != self && options.CanWait?.Invoke(now) == true });
    }

    private void On(NodeId from, Chosen chosen, Effects effects)
    {
        // Chosen entries are final, whatever the ballot of the message. But only the node of the highest ballot leads.
        if (chosen.Ballot >= promised)
            See(chosen.Ballot, effects, again: chosen.WantsLearned);
        Learn(from, chosen.Ballot, chosen.First, chosen.Through, effects);
        // Sent only when the writes are durable, because the leader relies on it when the members change.
        if (chosen.WantsLearned)
            effects.Send(from, new Learned(chosenThrough));
    }

    // A leader proposes only one entry for a slot, so an entry that was accepted at exactly its ballot is the chosen one. For any other
    // slot, the learner asks another node.
    private void Learn(NodeId from, Ballot ballot, ulong first, ulong through, Effects effects)
    {
        var before = chosenThrough;
        while (chosenThrough < through
            && chosenThrough + 1 >= first
            && entries.TryGetValue(chosenThrough + 1, out var accepted)
            && accepted.Ballot == ballot)
        {
            chosenThrough++;
        }
        if (chosenThrough > before)
        {
            KeepFences(before + 1, effects);
            TellLearner(before + 1, effects);
        }
        if (chosenThrough < through)
            effects.SendNow(self, new Missing(chosenThrough + 1, through, from));
    }

    // A hint on disk is not enough for a configuration. The removed members stop when enough voters know that it is chosen, so these voters
    // must not forget it.
    private void KeepFences(ulong from, Effects effects)
    {
        for (var slot = from; slot <= chosenThrough; slot++)
        {
            if (entries[slot].Entry is { Kind: EntryKind.Configuration } entry)
                effects.Persist(new EntryLearned(slot, entry));
        }
    }

    private void On(NodeId from, Entries message, Effects effects)
    {
        // The learner asked for these entries before the acceptor restarted and lost the hint about its last chosen slots.
        if (message.First > chosenThrough + 1)
        {
            effects.SendNow(self, new Missing(chosenThrough + 1, message.Last, from));
            return;
        }
        var before = chosenThrough;
        for (var i = 0; i < message.Items.Count; i++)
        {
            var slot = message.First + (ulong)i;
            if (slot <= chosenThrough && entries.TryGetValue(slot, out var chosen))
                Assertion.Holds(chosen.Entry == message.Items[i], Assertion.Agreement, "Two entries are chosen for one slot.");
            if (slot != chosenThrough + 1)
                continue;
            chosenThrough = slot;
            if (entries.TryGetValue(slot, out var accepted) && accepted.Entry == message.Items[i] && accepted.Entry.Kind != EntryKind.Configuration)
                continue;
            // The ballot may belong to another entry. This does no harm, because every promise says that the slot is chosen.
            Put(slot, new Slotted(accepted.Ballot, message.Items[i]));
            effects.Persist(new EntryLearned(slot, message.Items[i]));
        }
        // The snapshot with these trimmed entries is damaged, so the learner had to start from an older one.
        if (message.First <= trimmedThrough)
            effects.Send(self, message);
        if (chosenThrough > before)
            TellLearner(before + 1, effects);
        // Waits for the writes, so a node that catches up does not ask faster than its disk can store.
        effects.Send(self, new Kept { Last = message.Last, Burst = message.Burst });
    }

    private void On(NodeId from, Fetch fetch, Effects effects)
    {
        if (fetch.From <= trimmedThrough)
            effects.SendNow(from, new Trimmed(trimmedThrough));
        else if (from == self)
            TellLearner(fetch.From, effects);
        else
            SendPages(from, fetch, effects);
    }

    private void SendPages(NodeId to, Fetch fetch, Effects effects)
    {
        var pages = new List<Entries>();
        for (var slot = fetch.From; slot <= chosenThrough && pages.Count < options.PagesFor(fetch.MorePages); slot = pages[^1].Last + 1)
            pages.Add(ChosenFrom(slot, options.PageBytes));
        for (var i = 0; i < pages.Count; i++)
            effects.SendNow(to, pages[i] with { Burst = Burst.Of(i, pages.Count, pages[^1].Last) });
    }

    // An entry can be chosen by other acceptors before it is durable here. Only a configuration must be durable first.
    private void TellLearner(ulong from, Effects effects)
    {
        if (from > chosenThrough)
            return;
        var told = ChosenFrom(from, int.MaxValue);
        if (HoldsFence(told))
            effects.Send(self, told);
        else
            effects.SendNow(self, told);
    }

    private static bool HoldsFence(Entries told)
    {
        foreach (var entry in told.Items.AsSpan())
        {
            if (entry.Kind == EntryKind.Configuration)
                return true;
        }
        return false;
    }

    private Entries ChosenFrom(ulong from, int maxBytes)
    {
        var items = ImmutableArray.CreateBuilder<Entry>();
        var size = 0;
        for (var slot = from; slot <= chosenThrough; slot++)
        {
            var entry = entries[slot].Entry;
            if (items.Count > 0 && size + entry.Size > maxBytes)
                break;
            size += entry.Size;
            items.Add(entry);
        }
        return new Entries(from, items.ToImmutable());
    }

    private void Trim(ulong through, Effects effects)
    {
        if (through <= trimmedThrough)
            return;
        Forget(through);
        effects.Persist(new LogTrimmed(trimmedThrough, promised, chosenThrough));
    }

    private void Forget(ulong through)
    {
        foreach (var slot in entries.Keys)
        {
            if (slot <= through)
                entries.Remove(slot);
        }
        trimmedThrough = through;
        chosenThrough = Math.Max(chosenThrough, through);
    }

    private void See(Ballot ballot, Effects effects, bool again = false)
    {
        if (ballot < leading || (ballot == leading && !again))
            return;
        leading = ballot;
        effects.SendNow(self, new Observed(ballot, IsLeading: true));
    }

    private void Promise(Ballot ballot)
    {
        if (ballot <= promised)
            return;
        promised = ballot;
        isRemembered = false;
    }

    private void Put(ulong slot, Slotted accepted)
    {
        entries[slot] = accepted;
        lastSlot = Math.Max(lastSlot, slot);
    }

    public void OnTimer(Timer timer, Now now, Effects effects) { }

    IEnumerable<StoredEntry> IStoredLog.After(ulong slot, Ballot at)
    {
        while (entries.TryGetValue(++slot, out var accepted))
            yield return new StoredEntry(slot, accepted.Ballot, accepted.Entry);
    }

    ulong IStoredLog.Detached(ulong slot) => lastSlot > slot ? lastSlot : 0;

    public Event? Checkpoint() => trimmedThrough == 0 ? null : new LogTrimmed(trimmedThrough, promised, chosenThrough);

    public void Recover(Event @event)
    {
        switch (@event)
        {
            case Promised e:
                Promise(e.Ballot);
                break;
            case EntryAccepted e:
                Promise(e.Ballot);
                if (e.Slot > chosenThrough && (!entries.TryGetValue(e.Slot, out var accepted) || e.Ballot >= accepted.Ballot))
                    Put(e.Slot, new Slotted(e.Ballot, e.Entry));
                Rechoose(e.ChosenThrough);
                break;
            case EntryLearned e when e.Slot > trimmedThrough:
                Put(e.Slot, new Slotted(entries.TryGetValue(e.Slot, out var old) ? old.Ballot : Ballot.None, e.Entry));
                Rechoose(e.Slot);
                break;
            case LogTrimmed e:
                Promise(e.Promised);
                if (e.Through > trimmedThrough)
                    Forget(e.Through);
                Rechoose(e.ChosenThrough);
                break;
        }
    }

    private void Rechoose(ulong through)
    {
        while (chosenThrough < through && entries.ContainsKey(chosenThrough + 1))
            chosenThrough++;
    }

    public void Write(CanonicalWriter writer)
    {
        writer.Ballot(promised);
        writer.Ballot(leading);
        writer.Flag(isRemembered);
        writer.Number(trimmedThrough);
        writer.Number(chosenThrough);
        writer.Number((ulong)entries.Count);
        var slots = entries.Keys.ToArray();
        Array.Sort(slots);
        foreach (var slot in slots)
        {
            var accepted = entries[slot];
            writer.Number(slot);
            writer.Ballot(accepted.Ballot);
            accepted.Entry.Write(writer);
        }
    }

    public void Read(ref CanonicalReader reader)
    {
        promised = reader.Ballot();
        leading = reader.Ballot();
        isRemembered = reader.Flag();
        trimmedThrough = reader.Number();
        chosenThrough = reader.Number();
        entries.Clear();
        lastSlot = 0;
        for (var count = reader.Number(); count > 0; count--)
            Put(reader.Number(), new Slotted(reader.Ballot(), Entry.Read(ref reader)));
    }
}
