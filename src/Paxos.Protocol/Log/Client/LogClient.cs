using System.Collections.Immutable;

namespace Paxos.Protocol.Log;

/// <summary>
/// A node's client of one group. It sends commands to the leader, repeats them, and reports the outcome of each. Results come from the
/// learner of this node.
/// </summary>
/// <remarks>
/// The transport must deliver a <see cref="Log.Submit"/> at most once. Otherwise, a refused command could still be applied.
/// </remarks>
internal sealed class LogClient(UInt128 token, LogClientOptions settings, LogSettings log)
{
    /// <summary>How often a refused command is sent on at once to the leader that the refusal names.</summary>
    internal const int MaxHops = 3;

    private readonly ClientSession session = new(token, settings, log);
    private readonly ClientReads reads = new(settings);
    private readonly Dictionary<ulong, ClientCall> byCall = [];
    private readonly Dictionary<CommandId, ClientCall> byId = [];
    private readonly Dictionary<ulong, Try> tries = [];
    private readonly List<ClientCall> queue = [];
    private readonly KeysInUse keys = new();

    private readonly AnswerTimes answers = new(new RetryDelays(settings.RetryAfter, settings.RetryAfter * 2));
    private NodeId leader;

    // The leader according to the proposer of this node. Hints of other nodes count until the next timer.
    private NodeId announced;
    private ulong acknowledged;
    private ulong orders;

    // Starts at a random number, because answers to an earlier process of this node may still arrive.
    private ulong lastId = (ulong)(token >> 64) >> 1;
    private ulong openingTry;
    private int openingHops;
    private long pendingBytes;
    private ulong applied;
    private bool isTimerRunning;

    /// <summary>Includes reads.</summary>
    public int Pending => byCall.Count + reads.Count;

    public long PendingBytes => pendingBytes;

    /// <summary>True: commands wait as if there were no leader. Reads go on.</summary>
    public bool HoldsCommands { get; set; }

    /// <summary>Adds a command for the state machine. <see cref="Flush"/> sends it.</summary>
    /// <param name="callId">The host's number for the call. It must not have been used before.</param>
    /// <param name="generation">As in <see cref="Command.Apply.Generation"/>.</param>
    public void Submit(ulong callId, Value payload, Now now, Effects effects, ulong generation = 0, Origin? origin = null)
    {
        if (Add(callId, payload, isNumbered: true, now, effects) is { } call)
            (call.Generation, call.Origin) = (generation, origin);
    }

    /// <summary>Adds a small command that must get through an overloaded node. Only the session's limit applies, so other calls cannot crowd it out.</summary>
    public void SubmitUrgent(ulong callId, Value payload, Now now, Effects effects) => Add(callId, payload, isNumbered: true, now, effects, isLimited: false);

    /// <summary>Adds a command that has an idempotency key of the caller instead of a place in the client's session.</summary>
    /// <param name="repeatedWithinMs">As in <see cref="Command.Keyed"/>.</param>
    /// <param name="generation">As in <see cref="Command.Apply.Generation"/>.</param>
    /// <param name="isTransient">As in <see cref="Command.Keyed.IsTransient"/>.</param>
    public void SubmitKeyed(
        ulong callId, string key, Value payload, Now now, Effects effects,
        ulong repeatedWithinMs = 0, ulong generation = 0, Origin? origin = null, bool isTransient = false)
    {
        // Each call sends its own copy, even if another call has the same key and payload. The other call's copy may have been applied
        // before this call began.
        if (Add(callId, payload, isNumbered: false, now, effects) is not { } call)
            return;
        var keyed = new Command.Keyed(key, payload, unchecked(token + orders), applied, repeatedWithinMs)
        {
            Generation = generation,
            IsTransient = isTransient,
            Origin = origin,
        };
        Bind(call, keyed);
        keys.OnCallBegun(key);
    }

    /// <summary>
    /// Adds a command of a session that an app keeps itself. If another call waits for the same command, that call is given up.
    /// </summary>
    public void Relay(ulong callId, Command command, Now now, Effects effects)
    {
        if (byId.TryGetValue(CommandId.Of(command), out var earlier))
            GiveUp(earlier.CallId, effects);
        // The limits do not apply to commands that open, renew or close a session. Otherwise, a session could end because this node is
        // busy.
        var call = command is Command.Apply apply
            ? Add(callId, apply.Payload, isNumbered: false, now, effects)
            : New(callId, default, isNumbered: false);
        if (call is not null)
            Bind(call, command);
    }

    /// <summary>Returns the host's numbers of the unfinished calls in this message.</summary>
    public IEnumerable<ulong> CallsIn(Submit sent) => tries.TryGetValue(sent.Id, out var its) ? its.Calls.Select(call => call.CallId) : [];

    public void Read(ulong callId, Now now, Effects effects)
    {
        if (reads.Count >= settings.MaxPending)
            effects.Tell(new ReadFailed(callId, CallRejection.Overloaded));
        else
            reads.Add(callId);
    }

    /// <summary>Sends the calls of one step together.</summary>
    public void Flush(Now now, Effects effects)
    {
        if (leader != default)
        {
            if (queue.Count > 0 && !HoldsCommands)
            {
                if (!session.IsOpening && queue.Any(call => NeedsSession(call, now)))
                    Open(now, effects, atOnce: true);
                SendQueue(now, effects);
            }
            reads.Flush(leader, ref lastId, now, effects);
        }
        if (!isTimerRunning && (Pending > 0 || session.IsUsed(now)))
        {
            isTimerRunning = true;
            effects.StartTimer(Timer.Retry, settings.RetryAfter, settings.RetryAfter * 1.25);
        }
    }

    public void On(NodeId from, Message message, Now now, Effects effects)
    {
        switch (message)
        {
            case LeaderIs m:
                announced = m.Leader;
                if (m.Leader != leader)
                {
                    leader = m.Leader;
                    ResendAll(now, effects);
                }
                break;
            case ReadRoute m:
                reads.On(from, m);
                break;
            case ReadConfirmed m when m.Id <= lastId:
                reads.OnConfirmed(m, effects);
                break;
            case Refused m:
                OnRefused(from, m, now, effects);
                break;
        }
        Flush(now, effects);
    }

    /// <summary>The result may belong to another client.</summary>
    public void OnCompleted(Completed completed, Now now, Effects effects)
    {
        var (id, result) = completed;
        if (id.Key is not null && result.Kind is not (ResultKind.Forgotten or ResultKind.TooLate))
            keys.OnUsed(id.Key);
        if (session.OnCompleted(completed))
            acknowledged = 0;
        else if (byId.Count > 0 && byId.TryGetValue(id, out var call))
            OnResult(call, result, now, effects);
        else if (id is { Key: null, Sequence: 0 } && id.Session == session.Number && session.Number != 0)
            session.OnKeptAlive(id.Token, result);
        Flush(now, effects);
    }

    /// <summary>
    /// The learner of this node has applied all slots up to this one. The host must pass on the results of these slots first.
    /// </summary>
    public void OnApplied(ulong slot, Effects effects)
    {
        applied = slot;
        reads.OnApplied(slot, effects);
    }

    /// <summary>
    /// A snapshot was restored, so some results up to this slot were never reported. Only a repeated command gets its result, so the next
    /// <see cref="Flush"/> repeats them.
    /// </summary>
    public void OnSkipped(ulong slot, Effects effects)
    {
        keys.OnSkipped();
        foreach (var call in byCall.Values.Where(call => !call.IsCertainlyNotApplied).OrderBy(call => call.Order))
        {
            call.MayHaveMissed = true;
            call.PatienceMs = Math.Min(call.PatienceMs, settings.RetryAfterMs);
            Enqueue(call);
        }
        OnApplied(slot, effects);
    }

    public void OnTimer(Timer timer, Now now, Effects effects)
    {
        if (timer == Timer.Pace)
        {
            reads.OnPaceTimer();
            Flush(now, effects);
        }
        if (timer != Timer.Retry)
            return;
        isTimerRunning = false;
        // The leader that another node named may be dead.
        if (announced != default)
            leader = announced;
        openingHops = 0;
        if (leader != default)
        {
            foreach (var call in byCall.Values.OrderBy(call => call.Order))
            {
                if (call.Encoded is not null && now.MonotonicMs - call.SentMs >= call.PatienceMs)
                {
                    call.PatienceMs = Math.Min(call.PatienceMs * 2, settings.RetryAfterMs * 16);
                    call.Hops = 0;
                    Enqueue(call);
                }
            }
            if (session.IsOpening)
                Open(now, effects, atOnce: false);
            if (session.KeepAlive(now) is { } keepAlive)
                effects.Send(leader, new Submit(++lastId, ImmutableArray.Create(keepAlive.Encode())));
            reads.Again(leader, ref lastId, now, effects, onlyOverdue: true);
        }
        Flush(now, effects);
    }

    /// <summary>Ends the call, whose deadline has passed.</summary>
    public void GiveUp(ulong callId, Effects effects)
    {
        if (reads.Contains(callId))
            reads.GiveUp(callId, effects);
        if (!byCall.Remove(callId, out var call))
            return;
        effects.Tell(call.IsCertainlyNotApplied ? new CallNotApplied(callId, call.Reason) : new CallUnknown(callId));
        Forget(call);
    }

    // Returns null if the call was refused.
    private ClientCall? Add(ulong callId, Value payload, bool isNumbered, Now now, Effects effects, bool isLimited = true)
    {
        session.UsedMs = now.MonotonicMs;
        var bytes = payload.Bytes.Length;
        // The log refuses commands that are too far above the oldest one that still waits.
        Acknowledge();
        var isSpanFull = isNumbered && session.Sequence - acknowledged + (ulong)queue.Count >= (ulong)log.SessionMaxInFlight;
        if (isSpanFull || (isLimited && (byCall.Count >= settings.MaxPending || pendingBytes + bytes > settings.MaxPendingBytes)))
        {
            effects.Tell(new CallNotApplied(callId, CallRejection.Overloaded));
            return null;
        }
        return New(callId, payload, isNumbered);
    }

    private ClientCall New(ulong callId, Value payload, bool isNumbered)
    {
        var call = new ClientCall(callId, ++orders, payload, isNumbered);
        byCall.Add(callId, call);
        pendingBytes += payload.Bytes.Length;
        Enqueue(call);
        return call;
    }

    private void Bind(ClientCall call, Command command)
    {
        call.Bind(command);
        byId.Add(call.Id, call);
    }

    private void Enqueue(ClientCall call)
    {
        if (call.IsQueued)
            return;
        call.IsQueued = true;
        queue.Add(call);
    }

    // A command may move to a new session only if no copy of it can be in the log.
    private bool NeedsSession(ClientCall call, Now now) =>
        call.IsNumbered && (call.Encoded is null || (call.IsCertainlyNotApplied && call.Id.Session != session.Number)) && !session.IsFresh(now);

    private void SendQueue(Now now, Effects effects)
    {
        var batch = ImmutableArray.CreateBuilder<ClientCall>();
        var bytes = 0;
        var waiting = 0;
        for (var i = 0; i < queue.Count; i++)
        {
            var call = queue[i];
            if (NeedsSession(call, now))
            {
                queue[waiting++] = call;
                continue;
            }
            Bind(call);
            var size = call.Encoded!.Value.Bytes.Length;
            if (batch.Count > 0 && (batch.Count >= settings.SubmitCommands || bytes + size > settings.SubmitBytes))
            {
                Send(batch.DrainToImmutable(), now, effects);
                bytes = 0;
            }
            call.IsQueued = false;
            batch.Add(call);
            bytes += size;
        }
        queue.RemoveRange(waiting, queue.Count - waiting);
        if (batch.Count > 0)
            Send(batch.DrainToImmutable(), now, effects);
    }

    private void Bind(ClientCall call)
    {
        if (!call.IsNumbered || (call.Encoded is not null && (!call.IsCertainlyNotApplied || call.Id.Session == session.Number)))
            return;
        if (call.Encoded is not null)
            byId.Remove(call.Id);
        Acknowledge();
        Bind(call, new Command.Apply(session.Number, session.NextSequence(), acknowledged, call.Payload)
        {
            Generation = call.Generation,
            Origin = call.Origin,
        });
    }

    // Nobody waits for these commands any more, so the log may forget their results.
    private void Acknowledge()
    {
        while (acknowledged < session.Sequence && !byId.ContainsKey(new CommandId(0, session.Number, acknowledged + 1, null)))
            acknowledged++;
    }

    private void Send(ImmutableArray<ClientCall> batch, Now now, Effects effects)
    {
        var id = ++lastId;
        tries.Add(id, new Try(batch));
        foreach (var call in batch)
        {
            call.OpenTries.Add(id);
            call.SentMs = now.MonotonicMs;
            if (call.PatienceMs == 0)
                (call.FirstSentMs, call.PatienceMs) = (now.MonotonicMs, (ulong)answers.Wait().TotalMilliseconds);
        }
        effects.Send(leader, new Submit(id, batch.Select(call => call.Encoded!.Value).ToImmutableArray()));
    }

    private void Open(Now now, Effects effects, bool atOnce)
    {
        if (session.Open(now, atOnce) is not { } open)
            return;
        openingTry = ++lastId;
        effects.Send(leader, new Submit(openingTry, ImmutableArray.Create(open.Encode())));
    }

    private void ResendAll(Now now, Effects effects)
    {
        if (leader == default)
            return;
        foreach (var call in byCall.Values.OrderBy(call => call.Order))
        {
            call.Hops = 0;
            Enqueue(call);
        }
        openingHops = 0;
        if (session.IsOpening)
            Open(now, effects, atOnce: true);
        reads.Again(leader, ref lastId, now, effects, onlyOverdue: false);
    }

    private void OnRefused(NodeId from, Refused refused, Now now, Effects effects)
    {
        if (refused.Why == Refusal.NotLeader)
        {
            if (refused.Leader != default && refused.Leader != from)
                leader = refused.Leader;
            else if (leader == from)
                leader = default;
        }
        if (tries.Remove(refused.Id, out var refusedTry))
        {
            foreach (var call in refusedTry.Calls)
            {
                if (call.OpenTries.Remove(refused.Id))
                    OnRefused(call, refused.Why, from, effects);
            }
        }
        else if (refused.Id == openingTry && session.IsOpening)
        {
            if (refused.Why == Refusal.NotLeader && leader != default && leader != from && ++openingHops <= MaxHops)
                Open(now, effects, atOnce: true);
            foreach (var call in queue)
                call.Reason = ReasonOf(refused.Why);
        }
        else if (reads.IsRound(refused.Id))
        {
            if (refused.Why == Refusal.Overloaded)
                reads.OnOverloaded(effects);
            else if (refused.Why == Refusal.NotLeader && leader != from)
                reads.Redirect(leader, ref lastId, now, effects);
        }
    }

    private void OnRefused(ClientCall call, Refusal why, NodeId from, Effects effects)
    {
        call.Reason = ReasonOf(why);
        if (why == Refusal.Overloaded && call.IsCertainlyNotApplied)
        {
            effects.Tell(new CallNotApplied(call.CallId, CallRejection.Overloaded));
            Complete(call);
        }
        else if (why == Refusal.NotLeader && call.IsCertainlyNotApplied && leader != default && leader != from && ++call.Hops <= MaxHops)
        {
            Enqueue(call);
        }
    }

    private static CallRejection ReasonOf(Refusal why) =>
        why == Refusal.Overloaded ? CallRejection.Overloaded : CallRejection.NoLeader;

    private void OnResult(ClientCall call, Result result, Now now, Effects effects)
    {
        // Not final: another copy may find room or arrive in time.
        if (result.Kind is ResultKind.TooFarAhead or ResultKind.TooLate)
            return;
        // This node has seen every slot since the call began, and none has used the key. So no copy with this nonce is ever applied.
        if (result.Kind == ResultKind.Forgotten && Command.Decode(call.Encoded!.Value) is Command.Keyed { RepeatedWithinMs: 0 } keyed && !keys.WasUsed(keyed.Key))
        {
            byId.Remove(call.Id);
            ForgetTries(call);
            Bind(call, keyed with { Nonce = unchecked(token + ++orders), AfterSlot = applied });
            Enqueue(call);
            return;
        }
        if (call.IsNumbered && call.Id.Session == session.Number)
        {
            if (result.Kind == ResultKind.SessionExpired)
                session.Drop();
            else
                session.Renew(call.FirstSentMs);
        }
        // 0: the command was never sent, so there is no time to measure.
        if (call.PatienceMs > 0)
            answers.Add(now.MonotonicMs - call.FirstSentMs, call.SentMs > call.FirstSentMs ? call.PatienceMs : 0);
        // An earlier copy may have been applied in a slot that this node skipped.
        var isLost = result.Kind == ResultKind.Forgotten || (result.Kind == ResultKind.SessionExpired && call.MayHaveMissed);
        effects.Tell(isLost ? new CallUnknown(call.CallId) : new CallCompleted(call.CallId, result));
        Complete(call);
    }

    private void Complete(ClientCall call)
    {
        byCall.Remove(call.CallId);
        Forget(call);
    }

    private void Forget(ClientCall call)
    {
        if (call.Encoded is not null)
            byId.Remove(call.Id);
        if (call.Id.Key is { } key)
            keys.OnCallEnded(key);
        if (call.IsQueued)
            queue.Remove(call);
        pendingBytes -= call.Payload.Bytes.Length;
        ForgetTries(call);
    }

    private void ForgetTries(ClientCall call)
    {
        foreach (var id in call.OpenTries)
        {
            if (--tries[id].Unfinished == 0)
                tries.Remove(id);
        }
        call.OpenTries.Clear();
    }

    private sealed class Try(ImmutableArray<ClientCall> calls)
    {
        public ImmutableArray<ClientCall> Calls { get; } = calls;

        public int Unfinished { get; set; } = calls.Length;
    }
}
