using Akka.Actor;
using Akka.Event;
using Akka.Remote;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Lookups;
using Paxos.Actors.Platforms;
using Paxos.Actors.Transport;
using Paxos.Actors.Wire;
using Paxos.Remoting;
using Lineage = Paxos.Protocol.Lineage;
using Proto = Paxos.Actors.Wire.Proto;

namespace Paxos.Actors.Clients;

/// <summary>
/// Sends an app's calls to one member, which is the leader if the leader can be reached. Calls that wait at the same time share one
/// message. Each call is answered once, by its deadline.
/// </summary>
internal sealed class PaxosClientActor(ClientSettings settings, KnownCluster cluster) : UntypedActor, IWithTimers
{
    // At most this many messages with calls may be on their way to the member. Later calls wait, and share a message when the earlier
    // messages have arrived.
    private const int MaxUntaken = 16;

    // Identifies this actor. After a restart, the app has the same address, but must not accept the replies to its earlier calls.
    private readonly ulong number = (ulong)Platform.Of(Context.System).Random.NextInt64();

    private readonly Dictionary<ulong, PendingCall> pending = [];
    private readonly Queue<PendingCall> waiting = new();
    private readonly PendingRenewals renewals = new(settings.PingInterval);

    // All calls have the same timeout, so the oldest call has the earliest deadline.
    private readonly Queue<(TimeSpan Deadline, ulong Call)> deadlines = new();
    private readonly HashSet<Address> contacts = [.. settings.Contacts];
    private readonly PeerLinks links = new((ExtendedActorSystem)Context.System, ReceptionistActor.Name, Platform.Of(Context.System).Connections);

    private readonly string certificate = Tls.Of(Context.System) is { } tls ? CallerName.Of(tls.Certificate) : "";
    private readonly ILoggingAdapter log = Context.GetLogger();
    private readonly LogThrottle outages = new(LogThrottle.TenMinutes, Context.GetLogger(), () => Context.System.Scheduler.MonotonicClock);
    private readonly LogThrottle strangers = new(LogThrottle.TenMinutes, line => Context.GetLogger().Error("{0}", line), () => Monotonic);
    private TimeSpan servedAt = Context.System.Scheduler.MonotonicClock;

    // The key is a member's own address. The value is the address at which the member answered, because a contact may spell it differently.
    // Calls go to the second address too, because Akka.Remote reads only the newest of two connections from one system.
    private readonly Dictionary<Address, Address> answeredAt = [];
    private List<Address> discovered = [];
    private string? discoveryProblem;
    private Member? current;
    private Address? leader;
    private ulong lastCall;
    private ulong lastMessage;
    private long pendingBytes;
    private bool isFlushing;

    public ITimerScheduler Timers { get; set; } = null!;

    private static TimeSpan Monotonic => Context.System.Scheduler.MonotonicClock;

    protected override void PreStart()
    {
        // Another app must not get the calls for a member.
        Tls.Of(Context.System)?.AddRule(peer => new NodeRule(
            peer, (host, port, nodes) => nodes.Count == 0 && links.HasOneTo(host, port) ? "a member" : null));
        Context.System.EventStream.Subscribe(Self, typeof(DisassociatedEvent));
        Timers.StartPeriodicTimer(Tick.Instance, Tick.Instance, TimeSpan.Zero, settings.PingInterval);
    }

    protected override void PostStop()
    {
        foreach (var call in pending.Values)
            call.Fail(GivenUp(call, "the actor system ends"));
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case PendingCall { ClusterLeft.IsCancellationRequested: true } call:
                call.Fail(LeftBehind(call));
                break;
            case PendingCall call:
                OnCall(call);
                break;
            // The calls that were already in the mailbox are handled before Flush, so they share one message.
            case Flush:
                isFlushing = false;
                SendWaiting();
                break;
            case Replies { Content: var replies } when replies.Caller == number:
                OnReplies(replies, Sender);
                break;
            case DisassociatedEvent gone:
                // Several members may have answered at the same contact, one after the other.
                var members = answeredAt.Where(member => member.Value == gone.RemoteAddress).Select(member => member.Key);
                foreach (var member in members.Append(gone.RemoteAddress).Distinct().ToList())
                    OnGone(member);
                break;
            case Discovered found:
                OnDiscovered(found);
                break;
            case Tick:
                OnTick();
                break;
        }
        cluster.Missing = current is null ? KnownCluster.NoMember : leader is null ? "The cluster has no leader." : null;
    }

    private void OnCall(PendingCall call)
    {
        if (call.IsLimited && (pending.Count >= settings.MaxInFlight || pendingBytes + call.Bytes > settings.MaxInFlightBytes))
        {
            call.Fail(new NotAppliedException(
                NotAppliedReason.Overloaded, "Too many calls are in progress (paxos.client.max-in-flight, max-in-flight-bytes). Try again later."));
            return;
        }
        call.Call.Id = ++lastCall;
        pending.Add(lastCall, call);
        pendingBytes += call.Bytes;
        deadlines.Enqueue((Monotonic + settings.OperationTimeout, lastCall));
        if (call.IsRenewal)
            renewals.Add(call, Monotonic);
        Enqueue(call);
    }

    private void Enqueue(PendingCall call)
    {
        if (!call.IsWaiting)
        {
            call.IsWaiting = true;
            waiting.Enqueue(call);
        }
        FlushSoon();
    }

    private void FlushSoon()
    {
        if (current is null || isFlushing || waiting.Count == 0)
            return;
        isFlushing = true;
        Self.Tell(Flush.Instance);
    }

    private void SendWaiting()
    {
        while (current is not null && lastMessage - current.Taken < MaxUntaken && Batches.Next(waiting, static call => call.Bytes) is { Count: > 0 } batch)
        {
            var message = New();
            message.Certificate = certificate;
            message.Token = settings.Token;
            message.Lineage = FormationFormat.ToProto(cluster.Lineage);
            // While the connection lasts, no call is repeated until the member has been silent for longer than this.
            var fresh = (settings.PingInterval + settings.SilentAfter) / 2;
            message.FreshUntilMs = current.ClockMs == 0 ? 0 : current.ClockMs + (ulong)fresh.TotalMilliseconds;
            message.LateRepeatedWithinMs = RepeatedWithinMs;
            foreach (var call in batch)
            {
                call.IsWaiting = false;
                if (!pending.ContainsKey(call.Call.Id))
                    continue;
                call.WasRepeated |= call.SentTo is not null;
                call.SentTo = current.Address;
                message.Items.Add(call.WasRepeated ? Repeated(call.Call) : call.Call);
            }
            if (message.Items.Count == 0)
                continue;
            message.Number = ++lastMessage;
            message.WantsReceipt = lastMessage - current.Taken == MaxUntaken;
            Send(message, current.Address, current.Receptionist);
        }
    }

    private void SendOverdueRenewals(Address member, IActorRef receptionist)
    {
        foreach (var call in renewals.TakeFor(member, Monotonic))
        {
            call.WasRepeated = true;
            call.SentTo ??= member;
            var message = New();
            (message.Certificate, message.Token) = (certificate, settings.Token);
            message.Lineage = FormationFormat.ToProto(cluster.Lineage);
            message.Items.Add(call.Call);
            Send(message, member, receptionist);
        }
    }

    private void Send(Proto.Calls message, Address member, IActorRef receptionist)
    {
        var place = PlaceOf(member);
        ICanTell target = place == receptionist.Path.Address
            ? receptionist
            : Context.ActorSelection($"{place}/user/{ReceptionistActor.Name}");
        target.Tell(new Calls(message), Self);
    }

    // The log may have applied a repeated call within this time, and forgotten its idempotency key since. The time covers this client's
    // deadline and the member's.
    private ulong RepeatedWithinMs => 2 * (ulong)settings.OperationTimeout.TotalMilliseconds;

    private Proto.Call Repeated(Proto.Call call) => new(call) { RepeatedWithinMs = RepeatedWithinMs };

    private void OnReplies(Proto.Replies replies, IActorRef receptionist)
    {
        var address = AkkaTransport.Reachable(Context.System, receptionist.Path.Address);
        if (AkkaTransport.AddressIn(Context.System, replies.SentTo) is { } place)
            answeredAt[address] = place;
        links.To(PlaceOf(address)).OnAnswer();
        // Another process now has this address. The earlier process has ended, and its open calls are lost.
        if (current?.Address == address && !current.Receptionist.Equals(receptionist))
            OnGone(address);
        if (current?.Address == address)
        {
            current.HeardAt = Monotonic;
            current.Taken = Math.Max(current.Taken, Math.Min(replies.Taken, lastMessage));
        }
        foreach (var reply in replies.Items)
        {
            if ((reply.Failed is null || !renewals.IsCopyAt(address, reply.Id)) && Take(reply.Id) is { } call)
                End(call, reply);
        }
        if (!replies.IsServing)
        {
            if (current?.Address == address)
                Seek();
            return;
        }
        var isPong = replies.Items.Count == 0;
        var lineage = FormationFormat.FromProto(replies.Lineage);
        if (cluster.IsForeign(lineage) && !TryMoveTo(lineage, address, serves: replies.Leader is not ""))
            return;
        var named = isPong ? AkkaTransport.AddressIn(Context.System, replies.Leader) : null;
        if (named is not null && current is not null)
            SendOverdueRenewals(address, receptionist);
        // A member that knows no leader may be cut off from the others. A member that knows the leader is then the better choice.
        var isBetter = current is null || (current.Address != address && (address == leader || (leader is null && named is not null)));
        // Only a pong has the member's clock, without which the member could not recognize a late message.
        if (isPong && isBetter)
        {
            current = new Member(address, receptionist, Monotonic, lastMessage);
            cluster.Use(lineage);
        }
        if (current is null)
            return;
        if (current.Address == address)
            current.ClockMs = Math.Max(current.ClockMs, replies.ClockMs);
        FlushSoon();
        if (!isPong || current.Address != address || named == leader)
            return;
        leader = named;
        if (named is null)
        {
            PingContacts();
        }
        else if (named != address)
        {
            contacts.Add(named);
            Ping(PlaceOf(named));
        }
    }

    // The client stays as long as a member of its own cluster answers, so a stale contact does no harm.
    private bool TryMoveTo(Lineage? other, Address member, bool serves)
    {
        if (settings.RefusesOtherClusters || current is not null || !serves || Monotonic - servedAt <= settings.SilentAfter)
        {
            strangers.Warn($"The node at {member} belongs to another cluster than the one that this app uses, and is ignored.");
            return false;
        }
        log.Error(
            "No member of this app's cluster answers, and the node at {0} belongs to another cluster, with other data. The app uses that "
            + "one from now on. Its sessions and locks end, and its watches are reset. To prevent this, set "
            + "paxos.client.refuse-other-clusters = on.",
            member);
        cluster.Use(other);
        foreach (var call in pending.Values.Where(call => call.SentTo is not null || call.ClusterLeft.IsCancellationRequested).ToList())
            Take(call.Call.Id)!.Fail(LeftBehind(call));
        return true;
    }

    private static PaxosException LeftBehind(PendingCall call) => call.SentTo is null
        ? new NotAppliedException(NotAppliedReason.NotMember, "The call was for a cluster that this app has left for another one.")
        : GivenUp(call, "the app has left that cluster for another one");

    private static void End(PendingCall call, Proto.Reply reply)
    {
        if (call is { WasRepeated: true, Changes: true }
            && reply.Failed is { } failed
            && CallFailure.FromProto(failed) is NotAppliedException or SessionExpiredException or ArgumentException)
            call.Fail(new OutcomeUnknownException($"The call was sent to two members. One did not apply it: {failed.Message} The other one may have applied it."));
        else
            call.Complete(reply);
    }

    // The member's process has ended, or remoting has closed the connection. The member will not answer its open calls.
    private void OnGone(Address address)
    {
        if (current?.Address == address)
            Seek();
        foreach (var call in pending.Values.Where(call => call.SentTo == address).ToList())
        {
            if (call.MayRepeat)
                Enqueue(call);
            else
                Take(call.Call.Id)!.Fail(GivenUp(call, $"the connection to {address} ended"));
        }
    }

    private void OnTick()
    {
        LogOutage();
        if (settings.Discovery is { IsExact: true })
            settings.Discovery.Poll(Self);
        while (deadlines.TryPeek(out var oldest) && (oldest.Deadline <= Monotonic || !pending.ContainsKey(oldest.Call)))
        {
            deadlines.Dequeue();
            if (Take(oldest.Call) is { } overdue)
                overdue.Fail(GivenUp(overdue, current is null && discoveryProblem is { } problem ? $"no answer came in time. {problem.TrimEnd('.')}" : "no answer came in time"));
        }
        // While no member is available, only this loop removes failed calls from the queue.
        while (waiting.TryPeek(out var first) && !pending.ContainsKey(first.Call.Id))
            waiting.Dequeue();
        if (current is null)
        {
            Seek();
        }
        else if (Monotonic - current.HeardAt > settings.SilentAfter)
        {
            // The member may still be up, and answer later. So another member gets only the calls that may run twice.
            foreach (var call in pending.Values.Where(call => call.MayRepeat && call.SentTo == current.Address))
                Enqueue(call);
            Seek();
        }
        else if (leader is null || renewals.IsAnyOverdue(Monotonic))
        {
            PingContacts();
        }
        else
        {
            Ping(PlaceOf(current.Address));
            if (leader != current.Address)
                Ping(PlaceOf(leader));
        }
    }

    // The first member that serves gets the calls. That member then names the leader.
    private void Seek()
    {
        current = null;
        leader = null;
        PingContacts();
    }

    private void LogOutage()
    {
        const string Key = "no member";
        if (current is not null)
        {
            servedAt = Monotonic;
            if (outages.End(Key))
                log.Info("The member at {0} answers, and gets the calls.", current.Address.Host is null ? PlaceOf(current.Address) : current.Address);
        }
        else if (Monotonic - servedAt > settings.SilentAfter)
        {
            var known = string.Join(", ", contacts.Union(discovered));
            outages.Warn($"No member of the cluster answers. The contacts are {(known is "" ? "unknown" : known)}.", Key);
            if (discoveryProblem is not null)
                outages.Warn(discoveryProblem, discoveryProblem);
        }
    }

    // If discovery fails, its last result is still the best guess.
    private void OnDiscovered(Discovered found)
    {
        discoveryProblem = found.Problem;
        if (found.Problem is null)
            discovered = [.. found.Addresses.Select(address => AkkaTransport.AddressIn(Context.System, address, settings.SystemName)).OfType<Address>()];
        if (found.Problem is null && settings.Discovery!.IsExact)
            ForgetOldAddresses();
    }

    // An orchestrator gives the old address of a member to any process. With TLS, this client would refuse that process.
    private void ForgetOldAddresses()
    {
        contacts.RemoveWhere(contact => !settings.Contacts.Contains(contact) && contact != leader && contact != current?.Address);
        links.KeepOnly(contacts.Concat(discovered).Append(current?.Address).OfType<Address>().Select(PlaceOf));
    }

    private void PingContacts()
    {
        settings.Discovery?.Poll(Self);
        foreach (var contact in contacts.Concat(discovered).Select(PlaceOf).Distinct())
            Ping(contact);
    }

    private void Ping(Address place)
    {
        var question = New();
        question.SentTo = place.ToString();
        links.To(place).Tell(new Calls(question), Self);
    }

    private Address PlaceOf(Address member) => answeredAt.GetValueOrDefault(member, member);

    // The member's answer repeats the number of the last message with calls. All messages up to that number have then arrived or are lost,
    // so the client no longer waits for them.
    private Proto.Calls New() => new() { Caller = number, Number = lastMessage };

    private PendingCall? Take(ulong id)
    {
        if (!pending.Remove(id, out var call))
            return null;
        pendingBytes -= call.Bytes;
        if (call.IsRenewal)
            renewals.Remove(id);
        return call;
    }

    /// <summary>Returns the exception for a call that got no answer.</summary>
    public static PaxosException GivenUp(PendingCall call, string why) => call switch
    {
        { SentTo: null } => new NotAppliedException(NotAppliedReason.NoQuorum, $"The call was sent to no member: {why}. Check the contacts (paxos.client.contacts), the name of the members' actor system (paxos.client.system), and that enough members are up. A member without PaxosExtension.RemotingConfig() answers only if the contact spells its address exactly as the member does."),
        { Changes: false } => new NotAppliedException(NotAppliedReason.NoQuorum, $"The call got no answer: {why}."),
        _ => new OutcomeUnknownException($"The call was sent, but {why}. It may have been applied, or may be applied later."),
    };

    /// <summary>The member that runs the calls.</summary>
    /// <param name="taken">The number of the last message with calls that was sent before this member was selected.</param>
    private sealed class Member(Address address, IActorRef receptionist, TimeSpan heardAt, ulong taken)
    {
        public Address Address => address;

        public IActorRef Receptionist => receptionist;

        public TimeSpan HeardAt { get; set; } = heardAt;

        /// <summary>The member's clock in its last answer to a ping. 0: the member has an earlier version.</summary>
        public ulong ClockMs { get; set; }

        /// <summary>The number of the last message with calls that the member has confirmed.</summary>
        public ulong Taken { get; set; } = taken;
    }

    public static Props Props(ClientSettings settings, KnownCluster cluster) =>
        Akka.Actor.Props.Create(() => new PaxosClientActor(settings, cluster));
}
