using System.Diagnostics.CodeAnalysis;
using Paxos.Actors.Exceptions;

namespace Paxos.Actors.Messaging;

/// <summary>Passes the events of one <see cref="GatewaySubscription"/> to its subscriber.</summary>
[SuppressMessage("Design", "CA1001", Justification = "The source of the token holds nothing that must be released.")]
internal sealed class Subscription(GatewaySubscription first, GatewayContext gateway) : StandingRequest
{
    private readonly GatewaySubscription identity = first.Identity;
    private GatewaySubscription request = first;

    // Each repetition of the request gets a watch of its own.
    private CancellationTokenSource watch = new();
    private bool isAnswered;

    // A null key is refused by the watch.
    public override string Name => request.Target.Key ?? "";

    public (string? Machine, string Key) Target => request.Target;

    public override bool IsSameAs(StandingRequest other) => (other as Subscription)?.identity == identity;

    public override void Repeat(StandingRequest again)
    {
        watch.Cancel();
        (request, watch, isAnswered) = (((Subscription)again).request, new CancellationTokenSource(), false);
        Start();
    }

    public override void End()
    {
        base.End();
        watch.Cancel();
    }

    public override void Fail(Exception cause)
    {
        base.Fail(cause);
        watch.Cancel();
        gateway.Tell(request.Subscriber, request, new RequestFailed(request, cause));
    }

    protected override void Start()
    {
        var (asked, ct) = (request, watch.Token);
        gateway.After(Pace.Pause, () => _ = FollowAsync(asked, ct));
    }

    private async Task FollowAsync(GatewaySubscription asked, CancellationToken ct)
    {
        try
        {
            var events = asked.WatchAsync(gateway.Paxos, callback => PostUnlessEnded(() => Run(callback), ct), ct);
            await foreach (var @event in events.ConfigureAwait(false))
                PostUnlessEnded(() => OnEvent(@event), ct);
            throw new NotAppliedException(NotAppliedReason.NoQuorum, "The watch has ended.");
        }
        catch (Exception e)
        {
            PostUnlessEnded(() => OnFailed(e), ct);
        }
    }

    // An exception of the app's callback ends only this subscription, and not the gateway.
    private void Run(Action callback)
    {
        try
        {
            callback();
        }
        catch (Exception e)
        {
            OnFailed(e);
        }
    }

    // The watch may end or be replaced while the action waits in the gateway's mailbox.
    private void PostUnlessEnded(Action action, CancellationToken ct) => gateway.Post(() =>
    {
        if (!ct.IsCancellationRequested)
            action();
    });

    private void OnEvent(GatewayReply @event)
    {
        if (!isAnswered)
            Pace.OnAnswer();
        isAnswered = true;
        gateway.Tell(request.Subscriber, request, @event);
    }
}
