namespace Paxos.Protocol.Log;

/// <summary>
/// The linearizable reads of a node's client. The client asks the leader which slot the answers must include (<see cref="ConfirmRead"/>).
/// One such round serves all reads that arrived before it started, and later reads wait for the next.
/// </summary>
internal sealed class ClientReads(LogClientOptions settings)
{
    // Sorted, so that outcomes are reported in the order of the calls.
    private readonly SortedDictionary<ulong, Waiting> reads = [];
    private ulong round;
    private ulong sentMs;
    private ulong patienceMs;
    private int hops;
    private ulong applied;

    public int Count => reads.Count;

    public bool Contains(ulong callId) => reads.ContainsKey(callId);

    public void Add(ulong callId) => reads.Add(callId, new Waiting());

    public bool IsRound(ulong id) => round != 0 && id == round;

    public void Flush(NodeId leader, ref ulong lastId, Now now, Effects effects)
    {
        if (round == 0 && leader != default && reads.Values.Any(read => read.Slot is null))
            Ask(leader, ref lastId, now, effects);
    }

    /// <summary>Repeats the round, because its answer may be lost or its leader may be gone.</summary>
    public void Again(NodeId leader, ref ulong lastId, Now now, Effects effects, bool onlyOverdue)
    {
        if (round == 0 || leader == default || (onlyOverdue && now.MonotonicMs - sentMs < patienceMs))
            return;
        patienceMs = onlyOverdue ? Math.Min(patienceMs * 2, settings.RetryAfterMs * 16) : settings.RetryAfterMs;
        hops = 0;
        Restart(leader, ref lastId, now, effects);
    }

    /// <summary>Sends the round to the real leader. The limit is needed, because two nodes may name each other as the leader.</summary>
    public void Redirect(NodeId leader, ref ulong lastId, Now now, Effects effects)
    {
        if (leader != default && ++hops <= LogClient.MaxHops)
            Restart(leader, ref lastId, now, effects);
    }

    public void OnConfirmed(ReadConfirmed confirmed, Effects effects)
    {
        foreach (var read in reads.Values)
        {
            if (read.Slot is null && read.FirstRound != 0 && read.FirstRound <= confirmed.Id)
                read.Slot = confirmed.Slot;
        }
        // The late answer to an earlier round may have served all reads of this one.
        if (confirmed.Id == round || !reads.Values.Any(read => read.Slot is null && read.FirstRound != 0))
            (round, patienceMs, hops) = (0, 0, 0);
        TellReady(effects);
    }

    /// <summary>This node has applied all slots up to this one. A restarted learner begins again at a lower slot.</summary>
    public void OnApplied(ulong slot, Effects effects)
    {
        applied = slot;
        if (reads.Count > 0)
            TellReady(effects);
    }

    /// <summary>The leader is overloaded. The reads that wait for the round fail.</summary>
    public void OnOverloaded(Effects effects)
    {
        foreach (var callId in reads.Where(read => read.Value.Slot is null && read.Value.FirstRound != 0).Select(read => read.Key).ToList())
            Fail(callId, CallRejection.Overloaded, effects);
        round = 0;
    }

    public void GiveUp(ulong callId, Effects effects) =>
        // If the leader has confirmed the read, this node cannot keep up with the log.
        Fail(callId, reads[callId].Slot is null ? CallRejection.NoLeader : CallRejection.Overloaded, effects);

    private void Fail(ulong callId, CallRejection reason, Effects effects)
    {
        reads.Remove(callId);
        effects.Tell(new ReadFailed(callId, reason));
        if (!reads.Values.Any(read => read.Slot is null))
            round = 0;
    }

    private void Ask(NodeId leader, ref ulong lastId, Now now, Effects effects)
    {
        patienceMs = settings.RetryAfterMs;
        hops = 0;
        Restart(leader, ref lastId, now, effects);
    }

    private void Restart(NodeId leader, ref ulong lastId, Now now, Effects effects)
    {
        round = ++lastId;
        sentMs = now.MonotonicMs;
        foreach (var read in reads.Values)
        {
            if (read.FirstRound == 0)
                read.FirstRound = round;
        }
        effects.Send(leader, new ConfirmRead(round));
    }

    private void TellReady(Effects effects)
    {
        List<ulong>? ready = null;
        foreach (var (callId, read) in reads)
        {
            if (read.Slot <= applied)
                (ready ??= []).Add(callId);
        }
        foreach (var callId in ready ?? [])
        {
            reads.Remove(callId, out var read);
            effects.Tell(new ReadReady(callId, read!.Slot!.Value));
        }
    }

    private sealed class Waiting
    {
        /// <summary>The first round that started after the read arrived, or 0.</summary>
        public ulong FirstRound { get; set; }

        /// <summary>The slot that the answer must include, or null if the leader has not confirmed the read yet.</summary>
        public ulong? Slot { get; set; }
    }
}
