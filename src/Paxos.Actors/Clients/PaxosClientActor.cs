using Akka.Actor;
using Akka.Event;
using Akka.Remote;
using Paxos.Actors.ClientWire;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Lookups;
using Paxos.Actors.Platforms;
using Paxos.Actors.Transport;
using Paxos.Actors.Wire;
using Paxos.Remoting;
using Paxos.Remoting.Security;
using Paxos.Remoting.Sockets;
using Proto = Paxos.Actors.Wire.Proto;

namespace Paxos.Actors.Clients;

/// <summary>
/// Sends an app's calls to one member, which is the leader if the leader can be reached. Each call is answered once, by its deadline.
/// </summary>
/// <remarks>
/// If that member misses a ping, the client asks the others who leads. As soon as one names another leader, the client moves there, and
/// repeats the calls that may be repeated. If the member is up but sick, the calls take a detour (<see cref="ServiceRoute"/>).
/// </remarks>
internal sealed class PaxosClientActor : RestartingActor, IWithTimers
{
    private const string WhyAbandoned = "the actor system ends, or the client has met an error";

    private readonly ClientSettings settings;
    private readonly KnownCluster cluster;
    private readonly ClusterChoice choice;
    private readonly KnownMembers members;
    private readonly PendingCalls pending;
    private readonly ServiceRoutes routes;
    private readonly CallSender sender;
    private readonly CallRetries retries;
    private readonly ILoggingAdapter log = Context.GetLogger();
    private readonly IAppObserver? observer = Platform.Of(Context.System).Observer;
    private readonly ClientOutages outages;
    private readonly LogThrottle strangers = new(LogThrottle.TenMinutes, line => Context.GetLogger().Error("{0}", line), () => Monotonic);

    // The last tick at which the member answered and knew the leader.
    private TimeSpan settledAt = Monotonic;
    private bool isFlushing;
    private bool isPingDue;

    public PaxosClientActor(ClientSettings settings, KnownCluster cluster)
    {
        (this.settings, this.cluster) = (settings, cluster);
        members = new KnownMembers(Context.System, settings);
        choice = new ClusterChoice(settings, cluster, members, line => strangers.Warn(line));
        outages = new ClientOutages(Context.System, settings, members, log);
        pending = new PendingCalls(settings);
        routes = new ServiceRoutes(settings, cluster, pending);
        sender = new CallSender(Context, settings, cluster, members, pending, routes);
        retries = new CallRetries(settings, pending, sender, routes);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private static TimeSpan Monotonic => Context.System.Scheduler.MonotonicClock;

    private SelectedMember? Home => routes.Home;

    private string? WhyNoMember => choice.Problem ?? members.DiscoveryProblem;

    private TimeSpan TickInterval => settings.PingInterval / 2;

    // A little less than a tick, because ticks are not exact.
    private bool IsSilent => Home?.HasMissedPing(Monotonic, TickInterval * 0.75) == true;

    protected override void PreStart()
    {
        // Another app must not get the calls for a member.
        Tls.Of(Context.System)?.AddRule(peer => new NodeRule(
            peer, (host, port, nodes) => nodes.Count == 0 && members.Links.HasOneTo(host, port) ? "a member" : null));
        Context.System.EventStream.Subscribe(Self, typeof(DisassociatedEvent));
        Context.System.EventStream.Subscribe(Self, typeof(BypassEnded));
        Timers.StartPeriodicTimer(Tick.Instance, Tick.Instance, TimeSpan.Zero, TickInterval);
    }

    protected override void PostStop()
    {
        foreach (var call in pending.Where(_ => true))
            call.Fail(GivenUp(call, WhyAbandoned));
    }

    protected override void Abandon(object message) => (message as PendingCall)?.Fail(GivenUp((PendingCall)message, WhyAbandoned));

    protected override void Handle(object message)
    {
        switch (message)
        {
            case PendingCall call:
                OnCall(call);
                break;
            case WatchEnded ended:
                sender.Watches.End(ended.Id);
                break;
            // The calls that were already in the mailbox are handled before Flush, so they share one message.
            case Flush:
                isFlushing = false;
                if (Home is not null && sender.SendWaiting(Home, Monotonic) is { } delay && !Timers.IsTimerActive(Flush.Instance))
                    Timers.StartSingleTimer(Flush.Instance, Flush.Instance, delay);
                if (sender.Watches.HasNotices)
                    sender.SendWatchNotices(Monotonic);
                break;
            case Replies { Content: var replies } when replies.Caller == sender.Number:
                OnReplies(replies, Sender);
                break;
            case BypassEnded ended:
                members.At(ended.Peer).ForEach(OnGone);
                break;
            // While a bypass is active, the app's own messages keep causing this event.
            case DisassociatedEvent gone when members.Links.CourierTo(gone.RemoteAddress) is null:
                members.At(gone.RemoteAddress).ForEach(OnGone);
                break;
            case Discovered found:
                members.OnDiscovered(found, Home);
                break;
            case ChoiceIsDue:
                ChooseCluster();
                break;
            case Tick:
                OnTick();
                break;
        }
        if (message is not Flush)
            FlushSoon();
        cluster.Missing = Home is null ? outages.Quarantines ?? WhyNoMember ?? KnownCluster.NoMember
            : Home.Leader is null ? "The cluster has no leader." : null;
    }

    private void OnCall(PendingCall call)
    {
        if (observer?.RefusesCall() != true && pending.TryAdd(call, Monotonic))
        {
            call.Route = routes.Use(Services.Of(call.Call), Monotonic);
            pending.Overdue.Add(call, Monotonic);
            sender.Watches.OnCall(call);
            sender.Enqueue(call);
            return;
        }
        call.Fail(new NotAppliedException(
            NotAppliedReason.Overloaded,
            "Too many calls are in progress (paxos.client.max-in-flight, max-in-flight-bytes). Try again later."));
    }

    private void FlushSoon()
    {
        if (isFlushing || !(sender.Watches.HasNotices || (Home is not null && sender.HasWaiting)))
            return;
        isFlushing = true;
        Self.Tell(Flush.Instance);
    }

    private void OnReplies(Proto.Replies replies, IActorRef receptionist)
    {
        var address = AkkaTransport.Reachable(Context.System, receptionist.Path.Address);
        var place = members.PlaceOf(address);
        members.OnAnswer(address, replies.SentTo);
        // The member has answered at a second address. Akka.Remote reads only the newest connection, so calls on the old one may be lost.
        // Leave marks the calls that are safe to retry. The client resends them after OnPong has selected a member again.
        if (members.PlaceOf(address) != place)
            Leave(address, isFailing: true);
        // Another process now has this address. The earlier process has ended, and its open calls are lost.
        if (routes.Find(address)?.Receptionist.Equals(receptionist) == false)
            OnGone(address);
        routes.Find(address)?.OnHeard(replies.Taken, Monotonic);
        retries.OnReplies(replies, address, Monotonic);
        if (!replies.IsServing)
            Abandon(address);
        else if (replies.Items.Count == 0)
            Screen(new MemberPong(replies, address, receptionist, Monotonic) { Place = members.PlaceOf(address) });
        choice.OnAnswer(address, members.PlaceOf(address));
        ChooseCluster();
    }

    private void Screen(MemberPong pong)
    {
        var wasPending = choice.IsPending;
        if (choice.Admits(pong))
            OnPong(pong);
        else if (choice.IsPending && !wasPending)
            Timers.StartSingleTimer(nameof(ChoiceIsDue), new ChoiceIsDue(), FirstChoice.Patience);
    }

    private void ChooseCluster()
    {
        if (!choice.IsPending)
            return;
        foreach (var pong in choice.TryMakeFirst(Monotonic))
            OnPong(pong);
    }

    // Only a pong selects a member. It has the member's clock, without which the member could not recognize a late message.
    private void OnPong(MemberPong heard)
    {
        var (pong, address, receptionist, _) = heard;
        var named = AkkaTransport.AddressIn(Context.System, pong.Leader);
        if (Home is not null && named is not null)
            sender.SendCopies(pending.Overdue.TakeRenewals(address, Monotonic), address, receptionist);
        if (Home is not null && Home.Address != address && pong.Standing.HearsQuorum)
            sender.SendCopies(pending.Overdue.TakeDecisions(address, Monotonic), address, receptionist);
        var member = routes.Hear(address, receptionist, Monotonic);
        var before = member == Home ? member.Leader : null;
        member.OnPong(heard, named);
        var isRestore = Home is not null && heard.Lineage.Succeeds(Home.Lineage);
        if (Home is null || isRestore || (Home != member && Home.IsWorseThan(address, named, pong.Standing.LeaderRound, IsSilent)))
        {
            if (Home is not null)
                Leave(Home.Address, isFailing: isRestore || IsSilent || Home.Leader is null);
            routes.Home = member;
            cluster.Lineage = heard.Lineage;
        }
        retries.Reroute(routes.All, Monotonic);
        if (routes.IsOwn(member))
        {
            foreach (var overdue in routes.All.Select(route => route.TakeHedge(member, Home!, Monotonic)).OfType<PendingCall>())
                sender.SendHedge(overdue, member, Monotonic);
        }
        retries.RepeatStranded(Monotonic);
        if (Home != member)
            return;
        members.OnListed(pong.Standing.Members, address);
        if (named == before)
            return;
        if (named is null)
        {
            PingContacts();
        }
        else if (named != address)
        {
            members.Add(named);
            sender.Ping(members.PlaceOf(named), Monotonic);
        }
    }

    private void Leave(Address address, bool isFailing)
    {
        if (routes.Find(address) is { } left)
            retries.Leave(left, isFailing, Monotonic);
    }

    // The member's process has ended, or remoting has closed the connection. The member will not answer its open calls.
    private void OnGone(Address address)
    {
        foreach (var call in pending.Where(call => call.SentTo == address && !call.MayRepeat))
            pending.Take(call).Fail(GivenUp(call, $"the connection to {address} ended"));
        Abandon(address);
        foreach (var call in pending.Where(call => call.SentTo == address))
            retries.Strand(call, Monotonic);
        retries.RepeatStranded(Monotonic);
    }

    private void OnTick()
    {
        ChooseCluster();
        outages.OnTick(Home, isUndecided: choice.IsPending);
        while (pending.TakeExpired(Monotonic) is { } expired)
            Expire(expired);
        sender.DropEnded();
        sender.Watches.OnTick(Monotonic);
        routes.Lost(Monotonic).ForEach(address => Leave(address, isFailing: true));
        routes.OnTick(Monotonic);
        retries.RepeatStranded(Monotonic);
        isPingDue = !isPingDue;
        if (isPingDue && settings.Discovery is { IsExact: true })
            settings.Discovery.Poll(Self);
        var isInDoubt = Home?.Leader is null || IsSilent;
        if (!isInDoubt)
            settledAt = Monotonic;
        // Thousands of clients must not flood a cluster that is down, so each tick pings only while a caller waits for a quick failover.
        if (!isPingDue && !(pending.IsAnyAwaited && Monotonic - settledAt <= settings.SilentAfter))
            return;
        if (isInDoubt || pending.Overdue.IsAny(Monotonic) || routes.TakeSearch(Monotonic))
            PingContacts();
        else
            Ping([Home!.Leader!]);
    }

    private void Expire(PendingCall call)
    {
        var problem = outages.Quarantines ?? (Home is null ? WhyNoMember : null);
        if (call.Refusal is { } refusal && call.SentTo is null)
            call.Complete(refusal);
        else
            call.Fail(GivenUp(call, problem is null ? "no answer came in time" : $"no answer came in time. {problem.TrimEnd('.')}"));
    }

    // The first member that serves gets the calls. That member then names the leader.
    private void Abandon(Address address)
    {
        var hadCalls = routes.Detours.Append(Home).Any(member => member?.Address == address);
        Leave(address, isFailing: true);
        if (hadCalls)
            PingContacts();
    }

    private void PingContacts()
    {
        settings.Discovery?.Poll(Self);
        Ping(members.All);
    }

    private void Ping(IEnumerable<Address> addresses)
    {
        List<SelectedMember> used = [.. routes.Detours.Append(Home).OfType<SelectedMember>()];
        used.ForEach(member => member.OnPinged(Monotonic));
        foreach (var place in addresses.Concat(used.Select(member => member.Address)).Select(members.PlaceOf).Distinct())
            sender.Ping(place, Monotonic);
    }

    /// <summary>Returns the exception for a call that got no answer.</summary>
    public static PaxosException GivenUp(PendingCall call, string why) => call switch
    {
        { SentTo: null } => new NotAppliedException(NotAppliedReason.NoQuorum, $"The call was sent to no member: {why}. Check the contacts (paxos.client.contacts), the name of the members' actor system (paxos.client.system), and that enough members are up. A member without PaxosExtension.RemotingConfig() answers only if the contact spells its address exactly as the member does."),
        { Changes: false } => new NotAppliedException(NotAppliedReason.NoQuorum, $"The call got no answer: {why}."),
        _ => new OutcomeUnknownException($"The call was sent, but {why}. It may have been applied, or may be applied later."),
    };

    public static Props Props(ClientSettings settings, KnownCluster cluster) =>
        LocalProps.Create(() => new PaxosClientActor(settings, cluster));

    private sealed record ChoiceIsDue : INoSerializationVerificationNeeded;
}
