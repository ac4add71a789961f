using Akka.Actor;
using Paxos.Actors.ClientWire;
using Paxos.Actors.Platforms;
using Paxos.Actors.Transport;
using Paxos.Actors.Wire;
using Paxos.Remoting.Security;
using Proto = Paxos.Actors.Wire.Proto;

namespace Paxos.Actors.Clients;

/// <summary>Puts the calls of a client into messages, and sends them. Calls that wait at the same time share one message.</summary>
internal sealed class CallSender(
    IActorContext context, ClientSettings settings, KnownCluster cluster, KnownMembers members, PendingCalls pending, ServiceRoutes routes)
{
    // Each member has its own queue, so that a slow one holds up no calls for another.
    private readonly Queue<PendingCall> forHome = new();
    private readonly Dictionary<SelectedMember, Queue<PendingCall>> forDetours = [];
    private readonly Platform platform = Platform.Of(context.System);
    private readonly ulong writer = (ulong)Platform.Of(context.System).Random.NextInt64(1, long.MaxValue);
    private readonly uint maxReplyBytes = RemotingCheck.MaxReplyBytes(context.System);
    private readonly string certificate = Tls.Of(context.System) is { } tls ? CallerName.Of(tls.Certificate) : "";

    /// <summary>Identifies this actor. After a restart, the app has the same address, but must not accept earlier replies.</summary>
    public ulong Number { get; } = (ulong)Platform.Of(context.System).Random.NextInt64();

    /// <summary>The number of the last message with calls.</summary>
    public ulong LastMessage { get; private set; }

    public HeldWatches Watches { get; } = new(pending);

    public bool HasWaiting => forHome.Count > 0 || forDetours.Count > 0;

    /// <summary>
    /// While the connection lasts, a call with an idempotency key and without a number is not repeated for this long. So a member knows of
    /// a first copy that arrives in time that there is no other.
    /// </summary>
    public TimeSpan Fresh { get; } = (settings.PingInterval + settings.SilentAfter) / 2;

    // The log may have applied a repeated call within this time, and forgotten its idempotency key since. The time covers this client's
    // deadline and the member's.
    private ulong RepeatedWithinMs => 2 * (ulong)settings.OperationTimeout.TotalMilliseconds;

    public void Enqueue(PendingCall call)
    {
        if (!call.IsWaiting)
            QueueOf(call).Enqueue(call);
        call.IsWaiting = true;
    }

    /// <summary>Sorts the waiting calls into the queues of their routes, and removes those that have ended.</summary>
    public void Requeue()
    {
        var calls = forDetours.Values.SelectMany(queue => queue).Concat(forHome).Where(pending.Contains).ToList();
        forHome.Clear();
        forDetours.Clear();
        calls.ForEach(call => QueueOf(call).Enqueue(call));
    }

    /// <summary>Removes the calls that have ended from the front of each queue, where the oldest ones are.</summary>
    public void DropEnded()
    {
        foreach (var queue in forDetours.Values.Append(forHome))
        {
            while (queue.TryPeek(out var first) && !pending.Contains(first))
                queue.Dequeue();
        }
    }

    /// <summary>Returns the time after which calls that still wait may leave. Null: none waits, or they wait for their member.</summary>
    public TimeSpan? SendWaiting(SelectedMember home, TimeSpan now)
    {
        var soonest = SendWaiting(forHome, home, now);
        foreach (var (member, queue) in forDetours)
        {
            if (SendWaiting(queue, member, now) is { } delay && (soonest is null || delay < soonest))
                soonest = delay;
            if (queue.Count == 0)
                forDetours.Remove(member);
        }
        return soonest;
    }

    private Queue<PendingCall> QueueOf(PendingCall call) =>
        call.Route.Detour is { } member ? forDetours.GetValueOrDefault(member) ?? (forDetours[member] = new()) : forHome;

    private TimeSpan? SendWaiting(Queue<PendingCall> waiting, SelectedMember member, TimeSpan now)
    {
        var nowMs = (ulong)now.TotalMilliseconds;
        while (waiting.Count > 0 && member.Pacing.MayStart(member.Untaken, nowMs))
        {
            var (message, freshMs) = (NewWithCalls(), 0L);
            foreach (var call in Batches.Next(waiting, static call => call.Bytes))
            {
                call.IsWaiting = false;
                if (!pending.Contains(call) || CopyFor(member, call, now) is not { } copy)
                    continue;
                // All calls in a message share one deadline. An earlier deadline could make the log refuse the other calls.
                var ownMs = FreshMsOf(call);
                if (ownMs != freshMs && message.Items.Count > 0)
                {
                    Send(message, member, nowMs, freshMs);
                    message = NewWithCalls();
                }
                freshMs = ownMs;
                message.Items.Add(copy);
            }
            if (message.Items.Count > 0)
                Send(message, member, nowMs, freshMs);
        }
        var dueMs = waiting.Count > 0 ? member.Pacing.HeldUntilMs(member.Untaken) : null;
        return dueMs is null ? null : TimeSpan.FromMilliseconds(dueMs.Value - nowMs);
    }

    public void SendHedge(PendingCall call, SelectedMember member, TimeSpan now)
    {
        call.Hedge = (member.Address, now);
        var message = NewWithCalls();
        message.Items.Add(Repeat(call, now));
        Send(message, member, (ulong)now.TotalMilliseconds, FreshMsOf(call));
    }

    /// <summary>Sends these calls to a second member too. Each of them must be safe to run twice.</summary>
    public void SendCopies(IEnumerable<PendingCall> calls, Address member, IActorRef receptionist)
    {
        var copies = new Queue<PendingCall>(calls);
        while (Batches.Next(copies, static call => call.Bytes) is { Count: > 0 } batch)
        {
            var message = NewWithCalls();
            foreach (var call in batch)
            {
                call.Copies++;
                call.SentTo ??= member;
                message.Items.Add(call.Call);
            }
            Send(message, member, receptionist);
        }
    }

    public void SendWatchNotices(TimeSpan now)
    {
        foreach (var (member, notice) in Watches.TakeNotices())
            Ping(members.PlaceOf(member), now, notice);
    }

    public void Ping(Address place, TimeSpan now, Proto.WatchNotice? notice = null)
    {
        var question = New();
        question.Watches = notice;
        (question.SentTo, question.AskedAtMs) = (place.ToString(), (ulong)now.TotalMilliseconds);
        question.Services.Add(routes.Asked);
        members.Links.To(place).Tell(new Calls(question), context.Self);
    }

    // Returns null if the call must not be sent.
    private Proto.Call? CopyFor(SelectedMember member, PendingCall call, TimeSpan now)
    {
        // A write that its caller has canceled must not get another chance.
        if (call.FirstSentTo is not null && call.Done.IsCompleted)
            return null;
        call.Refusal = null;
        Watches.OnSent(call, member.Address);
        if (call.SentTo is null)
        {
            (call.SentTo, call.FirstSentTo, call.SentAt, call.RepeatAt, call.Copies) = (member.Address, member.Address, now, null, 1);
            call.Route.OnSent(call);
            return call.Call;
        }
        (call.SentTo, call.RepeatAt) = (member.Address, null);
        return Repeat(call, now);
    }

    private Proto.Call Repeat(PendingCall call, TimeSpan now)
    {
        call.Copies++;
        return new Proto.Call(call.Call)
        {
            RepeatedWithinMs = call.Call.RepeatedWithinMs + RepeatedWithinMs,
            AgeMs = call.Call.IsNumbered ? 1 + (ulong)(now - call.SentAt).TotalMilliseconds : 0,
        };
    }

    // Returns the time until this client or the app's HTTP caller may retry the call. It is negative if that moment has passed.
    private long FreshMsOf(PendingCall call) =>
        Math.Min((long)Fresh.TotalMilliseconds, call.FreshUntilMs is { } untilMs ? untilMs - platform.NowMs : long.MaxValue);

    private void Send(Proto.Calls message, SelectedMember member, ulong nowMs, long freshMs)
    {
        // To a member, 0 means that the message is never late.
        message.FreshUntilMs = (ulong)Math.Max(1, (long)member.ClockMs + freshMs);
        message.LateRepeatedWithinMs = RepeatedWithinMs;
        (message.Writer, message.EndedThrough, message.SentAfterMs) = (writer, pending.EndedThrough, member.ClockMs);
        message.Number = ++LastMessage;
        member.OnSent(LastMessage);
        message.WantsReceipt = member.Untaken >= SelectedMember.MaxUntaken
            && (member.Pacing.RoundTripMs == 0 || LastMessage % SelectedMember.MaxUntaken == 0);
        member.Pacing.OnStarted(nowMs);
        Send(message, member.Address, member.Receptionist);
    }

    private void Send(Proto.Calls message, Address member, IActorRef receptionist)
    {
        var place = members.PlaceOf(member);
        ICanTell target = place == receptionist.Path.Address
            ? receptionist
            : context.ActorSelection($"{place}/user/{CallContract.Receptionist}");
        (members.Links.CourierTo(place) ?? target).Tell(new Calls(message), context.Self);
    }

    private Proto.Calls NewWithCalls()
    {
        var message = New();
        (message.Certificate, message.Token, message.Lineage) = (certificate, settings.Token, FormationFormat.ToProto(cluster.Lineage));
        (message.Cluster, message.MaxReplyBytes) = (settings.Cluster, maxReplyBytes);
        return message;
    }

    // The member's answer repeats the number of the last message with calls. All messages up to that number have then arrived or are lost,
    // so the client no longer waits for them.
    private Proto.Calls New() => new() { Caller = Number, Number = LastMessage };
}
