using Akka.Actor;
using Akka.Event;
using Paxos.Actors.Platforms;

namespace Paxos.Actors.Messaging;

/// <summary>The state of one instance of a gateway's actor: the requests of each actor, and what these requests share.</summary>
/// <remarks>Only the gateway's actor changes the requests. Work that runs outside of it comes back with <see cref="Post"/>.</remarks>
internal sealed class GatewayContext(IPaxos paxos, IActorContext context, int maxWaiting)
{
    private readonly Dictionary<IActorRef, ActorRequests> byActor = [];
    private readonly IActorRef self = context.Self;

    public IPaxos Paxos => paxos;

    /// <summary>How many calls of one sender may be unanswered.</summary>
    public int MaxWaiting => maxWaiting;

    public ILoggingAdapter Log { get; } = context.GetLogger();

    public TimeProvider Time { get; } = Platform.Of(context.System).Time;

    public OrderedCalls Calls { get; } = new(paxos);

    public IndirectCalls Indirect { get; } = new();

    /// <summary>The number of unanswered calls of all senders.</summary>
    public int UnansweredCalls { get; set; }

    /// <summary>Returns null if the actor has no open request.</summary>
    public ActorRequests? Find(IActorRef actor) => byActor.GetValueOrDefault(actor);

    /// <summary>Returns the actor's requests, to which the caller must add one.</summary>
    public ActorRequests Of(IActorRef actor) => Find(actor) ?? (byActor[actor] = new ActorRequests(actor, this, context));

    public void Forget(IActorRef actor) => byActor.Remove(actor);

    /// <summary>Sends a reply or an event of a request.</summary>
    public void Tell(IActorRef to, GatewayRequest request, GatewayReply reply) => to.Tell(reply with { Request = request.Request }, self);

    /// <summary>Runs the action in the gateway's actor, unless that stops or restarts first. Any thread may call this method.</summary>
    public void Post(Action action) => self.Tell(new Posted(this, action), ActorRefs.NoSender);

    /// <summary>Runs the action in the gateway's actor after a pause. Without a pause, it runs before this method returns.</summary>
    public void After(TimeSpan pause, Action action)
    {
        if (pause > TimeSpan.Zero)
            _ = PostLaterAsync(pause, action);
        else
            action();
    }

    /// <summary>Completes when the calls that these actors have made so far have ended or are revoked.</summary>
    /// <returns>False if that has not happened within the time limit.</returns>
    public async Task<bool> AwaitCallsAsync(IEnumerable<IActorRef> senders, TimeSpan within)
    {
        using var limit = new CancellationTokenSource(within, Time);
        var ct = limit.Token;
        var all = Task.WhenAll([.. senders.Distinct().Select(sender => AwaitCallsOfAsync(sender, ct))]).MayBeAbandoned();
        await all.WaitAsync(ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return all.IsCompletedSuccessfully;
    }

    /// <summary>Fails all requests, because the gateway stops.</summary>
    public void Stop()
    {
        Calls.Stop();
        foreach (var requests in byActor.Values)
            requests.OnGatewayStopped();
    }

    private async Task AwaitCallsOfAsync(IActorRef sender, CancellationToken ct)
    {
        if (Find(sender) is { } requests)
            await requests.CallsEndedAsync().ConfigureAwait(false);
        while (true)
        {
            try
            {
                await Calls.RevokeGivenUpAsync(sender).ConfigureAwait(false);
                return;
            }
            catch (Exception e) when (Outages.IsOutage(paxos, e))
            {
                await Outages.PauseAsync(paxos, ct).ConfigureAwait(false);
            }
        }
    }

    private async Task PostLaterAsync(TimeSpan pause, Action action)
    {
        await Task.Delay(pause, Time).ConfigureAwait(false);
        Post(action);
    }

    public sealed record Posted(GatewayContext Owner, Action Action) : INoSerializationVerificationNeeded, IDeadLetterSuppression;
}
