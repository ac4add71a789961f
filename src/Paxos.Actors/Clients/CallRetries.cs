using Akka.Actor;
using Paxos.Actors.ClientWire;
using Paxos.Actors.Exceptions;
using Proto = Paxos.Actors.Wire.Proto;

namespace Paxos.Actors.Clients;

/// <summary>Ends each call with its reply, or repeats it if its member is left or has refused it.</summary>
/// <remarks>Invariant: a call is sent again only if it may run twice, if the log applies one copy, or if all copies were refused.</remarks>
internal sealed class CallRetries(ClientSettings settings, PendingCalls pending, CallSender sender, ServiceRoutes routes)
{
    // The ids of the calls by their RepeatAt. An entry is void if the call has another time by now.
    private readonly PriorityQueue<ulong, TimeSpan> stranded = new();

    // The routes whose probes have won in the current message. Slow is null if no other member had the probe.
    private readonly Dictionary<ServiceRoute, (Address Winner, Address? Slow)> won = [];

    public void OnReplies(Proto.Replies replies, Address member, TimeSpan now)
    {
        foreach (var reply in replies.Items)
        {
            if (pending.Find(reply.Id) is { } call)
                OnReply(call, reply, member, replies.IsServing, now);
        }
        if (won.Count > 0)
            FollowWinners(now);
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

    public void Strand(PendingCall call, TimeSpan repeatAt)
    {
        call.RepeatAt = repeatAt;
        stranded.Enqueue(call.Call.Id, repeatAt);
    }

    public void RepeatStranded(TimeSpan now)
    {
        List<PendingCall>? due = null;
        while (routes.Home is not null && stranded.TryPeek(out _, out var repeatAt) && repeatAt <= now)
        {
            if (pending.Find(stranded.Dequeue()) is { } call && call.RepeatAt == repeatAt && !call.Done.IsCompleted)
                (due ??= []).Add(call);
        }
        due?.Sort(static (one, other) => one.Call.Id.CompareTo(other.Call.Id));
        due?.ForEach(sender.Enqueue);
    }

    private void OnReply(PendingCall call, Proto.Reply reply, Address member, bool isServing, TimeSpan now)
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

    // A member that is only busy, or no longer leads, will answer soon. Copies would double the load.
    private TimeSpan GraceOf(SelectedMember left) => settings.PingInterval + (4 * left.RoundTrip);

    private void Move(PendingCall call, TimeSpan repeatAt)
    {
        if (call.IsWatch)
            pending.Take(call).LoseWatch();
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
        else if (call.IsProbe && call.CopiedTo.Contains(member))
        {
            var slow = call.SentTo == member ? null : call.SentTo;
            if (slow is not null)
                route.OnHedgeWon(member, against: slow, now);
            won[route] = (member, slow ?? won.GetValueOrDefault(route).Slow);
        }
    }

    private void FollowWinners(TimeSpan now)
    {
        Reroute(won.Keys, now, isUrgent: true);
        // A route may have left its slow member already, and its calls may still be waiting out the grace.
        foreach (var call in pending.Where(call => call.RepeatAt > now && IsAtSlowMember(call)))
            Move(call, now);
        RepeatStranded(now);
        // A route stays if the winner reports a fault of its own, or if the probe had not left yet. A renewal still cannot wait.
        foreach (var (route, (address, _)) in won)
        {
            if (routes.Find(address) is { } winner && winner != (route.Detour ?? routes.Home))
                sender.SendCopies(pending.Overdue.TakeAll(route, address, now), address, winner.Receptionist);
        }
        won.Clear();
    }

    private bool IsAtSlowMember(PendingCall call) => won.GetValueOrDefault(call.Route).Slow is { } slow && call.SentTo == slow;

    private void OnRefused(PendingCall call, Proto.Reply reply, Address member, bool isServing, TimeSpan now)
    {
        var failed = reply.Failed;
        if (call.Copies == 0)
            call.SentTo = null;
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
