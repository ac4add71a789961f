using Akka.Actor;
using Paxos.Actors.Platforms;
using Paxos.Actors.Transport;
using Paxos.Actors.Wire;
using Paxos.Remoting;
using Proto = Paxos.Actors.Wire.Proto;

namespace Paxos.Actors.Clients;

/// <summary>Puts the calls of a client into messages, and sends them. Calls that wait at the same time share one message.</summary>
internal sealed class CallSender(
    IActorContext context, ClientSettings settings, KnownCluster cluster, KnownMembers members, PendingCalls pending)
{
    private readonly Queue<PendingCall> waiting = new();
    private readonly ulong writer = (ulong)Platform.Of(context.System).Random.NextInt64(1, long.MaxValue);
    private readonly string certificate = Tls.Of(context.System) is { } tls ? CallerName.Of(tls.Certificate) : "";

    /// <summary>Identifies this actor. After a restart, the app has the same address, but must not accept earlier replies.</summary>
    public ulong Number { get; } = (ulong)Platform.Of(context.System).Random.NextInt64();

    /// <summary>The number of the last message with calls.</summary>
    public ulong LastMessage { get; private set; }

    public bool HasWaiting => waiting.Count > 0;

    /// <summary>
    /// While the connection lasts, a call with an idempotency key and without a number is not repeated for this long. So a member knows of
    /// a first copy that arrives in time that there is no other.
    /// </summary>
    public TimeSpan Fresh => (settings.PingInterval + settings.SilentAfter) / 2;

    // The log may have applied a repeated call within this time, and forgotten its idempotency key since. The time covers this client's
    // deadline and the member's.
    private ulong RepeatedWithinMs => 2 * (ulong)settings.OperationTimeout.TotalMilliseconds;

    public void Enqueue(PendingCall call)
    {
        if (!call.IsWaiting)
            waiting.Enqueue(call);
        call.IsWaiting = true;
    }

    /// <summary>Removes ended calls from the queue. While no member is available, nothing else does.</summary>
    public void DropEnded()
    {
        while (waiting.TryPeek(out var first) && !pending.Contains(first))
            waiting.Dequeue();
    }

    /// <summary>Returns the time after which calls that still wait may leave. Null: none waits, or they wait for the member.</summary>
    public TimeSpan? SendWaiting(SelectedMember member, TimeSpan now)
    {
        var nowMs = (ulong)now.TotalMilliseconds;
        while (HasWaiting && member.Pacing.MayStart(Untaken(member), nowMs))
        {
            var message = NewWithCalls();
            foreach (var call in Batches.Next(waiting, static call => call.Bytes))
            {
                call.IsWaiting = false;
                if (pending.Contains(call) && CopyFor(member, call, now) is { } copy)
                    message.Items.Add(copy);
            }
            if (message.Items.Count > 0)
                Send(message, member, nowMs);
        }
        return HasWaiting && member.Pacing.HeldUntilMs(Untaken(member)) is { } dueMs ? TimeSpan.FromMilliseconds(dueMs - nowMs) : null;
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
                call.WasRepeated = true;
                call.SentTo ??= member;
                message.Items.Add(call.Call);
            }
            Send(message, member, receptionist);
        }
    }

    public void Ping(Address place, TimeSpan now)
    {
        var question = New();
        (question.SentTo, question.AskedAtMs) = (place.ToString(), (ulong)now.TotalMilliseconds);
        members.Links.To(place).Tell(new Calls(question), context.Self);
    }

    private int Untaken(SelectedMember member) => (int)(LastMessage - member.Taken);

    // Returns null if this member must not get the call.
    private Proto.Call? CopyFor(SelectedMember member, PendingCall call, TimeSpan now)
    {
        if (call.SentTo is null)
        {
            (call.SentTo, call.FirstSentTo, call.SentAt) = (member.Address, member.Address, now);
            call.Call.IsNumbered = call.WantsNumber && member.TakesNumbers;
            return call.Call;
        }
        // An earlier version would ignore the number, and apply the write again.
        if (call.Call.IsNumbered && !member.TakesNumbers)
            return null;
        (call.SentTo, call.RepeatAt, call.WasRepeated) = (member.Address, null, true);
        return new Proto.Call(call.Call)
        {
            RepeatedWithinMs = RepeatedWithinMs,
            AgeMs = call.Call.IsNumbered ? 1 + (ulong)(now - call.SentAt).TotalMilliseconds : 0,
        };
    }

    private void Send(Proto.Calls message, SelectedMember member, ulong nowMs)
    {
        message.FreshUntilMs = member.ClockMs == 0 ? 0 : member.ClockMs + (ulong)Fresh.TotalMilliseconds;
        message.LateRepeatedWithinMs = RepeatedWithinMs;
        if (member.TakesNumbers)
            (message.Writer, message.EndedThrough, message.SentAfterMs) = (writer, pending.EndedThrough, member.ClockMs);
        message.Number = ++LastMessage;
        message.WantsReceipt = Untaken(member) >= SelectedMember.MaxUntaken
            && (member.Pacing.RoundTripMs == 0 || LastMessage % SelectedMember.MaxUntaken == 0);
        member.Pacing.OnStarted(nowMs);
        Send(message, member.Address, member.Receptionist);
    }

    private void Send(Proto.Calls message, Address member, IActorRef receptionist)
    {
        var place = members.PlaceOf(member);
        ICanTell target = place == receptionist.Path.Address
            ? receptionist
            : context.ActorSelection($"{place}/user/{ReceptionistActor.Name}");
        target.Tell(new Calls(message), context.Self);
    }

    private Proto.Calls NewWithCalls()
    {
        var message = New();
        (message.Certificate, message.Token, message.Lineage) = (certificate, settings.Token, FormationFormat.ToProto(cluster.Lineage));
        return message;
    }

    // The member's answer repeats the number of the last message with calls. All messages up to that number have then arrived or are lost,
    // so the client no longer waits for them.
    private Proto.Calls New() => new() { Caller = Number, Number = LastMessage };
}
