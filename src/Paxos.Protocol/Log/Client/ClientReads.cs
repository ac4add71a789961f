namespace Paxos.Protocol.Log;

/// <summary>
/// The linearizable reads of a node's client. The client asks the leader which slot the answers must include (<see cref="ConfirmRead"/>).
/// One such round serves all reads that arrived before it started, and later reads wait for the next.
/// </summary>
internal sealed class ClientReads(LogClientOptions settings)
{
    // While reads avoid the local acceptor, it gets a probe after this many retry intervals.
    private const ulong ProbeRetries = 4;

    // Sorted, so that outcomes are reported in the order of the calls.
    private readonly SortedDictionary<ulong, Waiting> reads = [];

    // The unanswered rounds, the oldest first.
    private readonly Queue<(ulong Id, ulong SentMs)> rounds = new();
    private readonly Pacing pacing = new(nearLimit: 1, ReadRounds.Window);
    private readonly PaceTimer pace = new();

    // The reads that no round serves yet.
    private readonly List<Waiting> unasked = [];
    private ulong patienceMs;
    private int hops;
    private ulong applied;

    // This node, if its acceptor is to vouch for the rounds. Otherwise default.
    private NodeId voucher;

    // After a round without an answer, reads avoid the local acceptor until a probe through it is answered. Null: they use it.
    private (ulong Id, ulong SentMs)? probe;

    public int Count => reads.Count;

    public bool Contains(ulong callId) => reads.ContainsKey(callId);

    public void Add(ulong callId)
    {
        var read = new Waiting();
        reads.Add(callId, read);
        unasked.Add(read);
    }

    public bool IsRound(ulong id) => rounds.Any(round => round.Id == id);

    public void On(NodeId self, ReadRoute route) => (pacing.RoundTripMs, voucher) = (route.RoundTripMs, route.Vouches ? self : default);

    public void OnPaceTimer() => pace.OnFired();

    public void Flush(NodeId leader, ref ulong lastId, Now now, Effects effects)
    {
        if (unasked.Count == 0 || leader == default)
            return;
        if (!pacing.MayStart(rounds.Count, now.MonotonicMs))
        {
            pace.Start(pacing.HeldUntilMs(rounds.Count), now, effects);
            return;
        }
        if (rounds.Count == 0)
            (patienceMs, hops) = (settings.RetryAfterMs, 0);
        Ask(leader, ref lastId, now, effects);
    }

    /// <summary>Replaces the rounds with a new one, because their answers may be lost or their leader may be gone.</summary>
    public void Again(NodeId leader, ref ulong lastId, Now now, Effects effects, bool onlyOverdue)
    {
        if (!rounds.TryPeek(out var oldest) || leader == default || (onlyOverdue && now.MonotonicMs - oldest.SentMs < patienceMs))
            return;
        patienceMs = onlyOverdue ? Math.Min(patienceMs * 2, settings.RetryAfterMs * 16) : settings.RetryAfterMs;
        hops = 0;
        if (onlyOverdue)
            probe = (0, now.MonotonicMs);
        rounds.Clear();
        Ask(leader, ref lastId, now, effects);
    }

    /// <summary>Sends the round to the real leader. The limit is needed, because two nodes may name each other as the leader.</summary>
    public void Redirect(NodeId leader, ref ulong lastId, Now now, Effects effects)
    {
        if (leader == default || ++hops > LogClient.MaxHops)
            return;
        rounds.Clear();
        Ask(leader, ref lastId, now, effects);
    }

    public void OnConfirmed(ReadConfirmed confirmed, Effects effects)
    {
        if (confirmed.Id == probe?.Id)
            probe = null;
        var isAnyLeft = false;
        foreach (var read in reads.Values)
        {
            if (read.Slot is null && read.FirstRound != 0 && read.FirstRound <= confirmed.Id)
                read.Slot = confirmed.Slot;
            isAnyLeft |= read.Slot is null && read.FirstRound != 0;
        }
        // The late answer to an earlier round may have served all reads of the later ones.
        while (rounds.TryPeek(out var oldest) && (oldest.Id <= confirmed.Id || !isAnyLeft))
        {
            rounds.Dequeue();
            (patienceMs, hops) = (settings.RetryAfterMs, 0);
        }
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
        rounds.Clear();
    }

    public void GiveUp(ulong callId, Effects effects) =>
        // If the leader has confirmed the read, this node cannot keep up with the log.
        Fail(callId, reads[callId].Slot is null ? CallRejection.NoLeader : CallRejection.Overloaded, effects);

    private void Fail(ulong callId, CallRejection reason, Effects effects)
    {
        if (reads.Remove(callId, out var failed) && failed.FirstRound == 0)
            unasked.Remove(failed);
        effects.Tell(new ReadFailed(callId, reason));
        if (!reads.Values.Any(read => read.Slot is null))
            rounds.Clear();
    }

    private void Ask(NodeId leader, ref ulong lastId, Now now, Effects effects)
    {
        var mayVouch = voucher != default && voucher != leader;
        if (mayVouch && now.MonotonicMs - probe?.SentMs >= ProbeRetries * settings.RetryAfterMs)
        {
            probe = (++lastId, now.MonotonicMs);
            effects.Send(voucher, new Vouch(lastId, leader));
        }
        var round = ++lastId;
        rounds.Enqueue((round, now.MonotonicMs));
        pacing.OnStarted(now.MonotonicMs);
        foreach (var read in unasked)
            read.FirstRound = round;
        unasked.Clear();
        if (mayVouch && probe is null)
            effects.Send(voucher, new Vouch(round, leader));
        else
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
