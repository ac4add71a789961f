using Akka.Actor;
using Paxos.Actors.Exceptions;
using Proto = Paxos.Actors.Wire.Proto;

namespace Paxos.Actors.Clients;

/// <summary>Ends each call with its reply, or repeats it if its member is left or has refused it.</summary>
/// <remarks>Invariant: a call is sent again only if it may run twice, if the log applies one copy, or if all copies were refused.</remarks>
internal sealed class CallRetries(ClientSettings settings, PendingCalls pending, CallSender sender, ServiceRoutes routes)
{
    // True if a call may have a RepeatAt.
    private bool hasStranded;

    public void OnReply(PendingCall call, Proto.Reply reply, Address member, bool isServing, TimeSpan now)
    {
        if (reply.Failed is not { } failed || CallFailure.IsResult(failed))
        {
            OnResult(call, reply, member, now);
            return;
        }
        if (call.Hedge?.Member == member)
            call.Hedge = null;
        var isRefused = call.IsOfOneCopy(failed);
        if (isRefused)
            call.Copies--;
        // The newest copy may still succeed.
        if (call.Copies > 0 && (call.SentTo != member || call.IsWaiting))
            return;
        if (isRefused)
            OnRefused(call, reply, member, isServing, now);
        // The member stops, and another one can find out what became of the write.
        else if (!isServing && call.Call.IsNumbered && CallFailure.FromProto(failed) is OutcomeUnknownException)
            Strand(call, now);
        else
            End(call, reply, member, now);
    }

    /// <summary>Gives each route its best member, and lets the open calls follow.</summary>
    public void Reroute(IEnumerable<ServiceRoute> some, TimeSpan now, bool isUrgent = false)
    {
        Dictionary<ServiceRoute, SelectedMember>? moved = null;
        foreach (var route in some)
        {
            if (routes.Update(route, now) is not { } left)
                continue;
            (moved ??= []).Add(route, left);
            sender.Watches.Leave(left.Address, route);
        }
        if (moved is null)
            return;
        foreach (var call in pending.Where(call => moved.ContainsKey(call.Route)))
        {
            if (call is { Refusal: not null, RepeatAt: not null })
                Strand(call, now);
            else if (moved[call.Route] is var left && call.SentTo == left.Address)
                Move(call, isUrgent ? now : now + GraceOf(left));
        }
        sender.Requeue();
    }

    /// <summary>The member may still be up, and answer later. So another member gets only the calls that may be repeated.</summary>
    public void Leave(SelectedMember left, bool isFailing, TimeSpan now)
    {
        routes.Forget(left.Address);
        sender.Watches.Leave(left.Address, route: null);
        foreach (var call in pending.Where(call => call.SentTo == left.Address))
            Move(call, isFailing ? now : now + GraceOf(left));
        sender.Requeue();
    }

    public void Strand(PendingCall call, TimeSpan repeatAt) => (call.RepeatAt, hasStranded) = (repeatAt, true);

    public void RepeatStranded(TimeSpan now)
    {
        if (!hasStranded || routes.Home is null)
            return;
        var stranded = pending.Where(call => call.RepeatAt is not null && !call.Done.IsCompleted);
        hasStranded = stranded.Count > 0;
        foreach (var call in stranded.Where(call => call.RepeatAt <= now))
            sender.Enqueue(call);
    }

    // A member that is only busy, or no longer leads, will answer soon. Copies would double the load.
    private TimeSpan GraceOf(SelectedMember left) => settings.PingInterval + (4 * left.RoundTrip);

    private void Move(PendingCall call, TimeSpan repeatAt)
    {
        if (call.IsWatch)
            pending.Take(call).Complete(new() { Failed = CallFailure.ToProto(new WatchLostException()) });
        else if (call is { MayRepeat: true, ReliesOnKey: true })
            Strand(call, TimeSpan.FromTicks(Math.Max(repeatAt.Ticks, (call.SentAt + sender.Fresh).Ticks)));
        else if (call.MayRepeat)
            Strand(call, repeatAt);
    }

    private void OnResult(PendingCall call, Proto.Reply reply, Address member, TimeSpan now)
    {
        var route = call.Route;
        route.WasServed = true;
        End(call, reply, member, now);
        // Each member that relays a command of a session answers it, whichever copy the log has applied.
        if (call is { Call.SessionCommand: not null, Hedge: { } hedge } && now - hedge.At < settings.PingInterval)
            member = hedge.Member;
        if (call.FirstSentTo == member)
        {
            if (!call.IsWatch)
                route.OnLatency(now - call.SentAt);
        }
        // The later copy has won, so the member with the first one is slow.
        else if (call.SentTo is { } slow && slow != member && call.CopiedTo.Contains(member))
        {
            route.OnHedgeWon(member, against: slow, now);
            Reroute([route], now, isUrgent: true);
            // The route may have left that member already, and its calls may still be waiting out the grace.
            foreach (var waiting in pending.Where(other => other.Route == route && other.SentTo == slow && other.RepeatAt > now))
                Move(waiting, now);
            RepeatStranded(now);
        }
    }

    private void OnRefused(PendingCall call, Proto.Reply reply, Address member, bool isServing, TimeSpan now)
    {
        var failed = reply.Failed;
        if (call.Copies == 0)
            call.SentTo = null;
        // A member of release 0.4.0 answers like this until its group has the log rules. A setting can hold them back for ever.
        if (failed is { RefusesNumber: true, IsBehind: false })
            failed.Message += " If this lasts, remove paxos.log.newest-rules from the settings of the members, and start all of them.";
        // This machine has answered before, so its name is valid. Report a failure that the caller can retry.
        if (CallFailure.LacksMachine(failed) && call.Route.WasServed)
            reply = new() { Failed = CallFailure.ToProto(new NotAppliedException(NotAppliedReason.NoQuorum, failed.Message)) };
        call.Refusal = reply;
        if (CallFailure.IsOfMember(failed) && NextTry(call, failed, member, isServing, now) is { } repeatAt)
            Strand(call, repeatAt);
        // The answer to a hedge tells whether the outcome is known.
        else if (call.Hedge is null || call.Copies == 0 || !call.Changes)
            End(call, reply, member, now);
    }

    // Returns null if no other member is likely to do better.
    private TimeSpan? NextTry(PendingCall call, Proto.CallFailed failed, Address member, bool isServing, TimeSpan now)
    {
        var lacksMachine = CallFailure.LacksMachine(failed);
        if (!isServing)
            return now;
        call.Route.Suspect(member, now);
        Reroute([call.Route], now);
        if (routes.Home is { } home && call.Route.IsServed(home, now))
            return now;
        if (failed.RefusesNumber)
            return now + settings.PingInterval;
        // After a longer search, this client's deadline would pass before a member without a quorum says that it has proposed nothing.
        call.SearchUntil ??= call.SentAt + (lacksMachine ? settings.SilentAfter : 3 * settings.PingInterval);
        return now < call.SearchUntil ? call.SearchUntil : null;
    }

    private void End(PendingCall call, Proto.Reply reply, Address member, TimeSpan now)
    {
        pending.Overdue.OnAnswered(call, member, now);
        pending.Take(call).Complete(reply);
    }
}
