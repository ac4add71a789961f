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
        var (needsReset, isFailing) = (false, false);
        while (!ct.IsCancellationRequested)
        {
            try
            {
                var events = (needsReset ? asked.FromReset() : asked).WatchAsync(gateway.Paxos, ct);
                await foreach (var @event in events.ConfigureAwait(false))
                {
                    (needsReset, isFailing) = (true, false);
                    PostUnlessEnded(() => OnEvent(@event), ct);
                }
                throw new NotAppliedException(NotAppliedReason.NoQuorum, "The watch has ended.");
            }
            catch (Exception e) when (e is FormatException || Outages.MayPass(gateway.Paxos, e))
            {
                if (!isFailing)
                    Outages.Warn(gateway.Log, $"The watch of '{asked.Target.Key}' failed, and is opened again. {e.Message}");
                // An unreadable value stays in the history, so only a reset can get past it.
                (needsReset, isFailing) = (needsReset || e is FormatException, true);
                await Outages.PauseAsync(gateway.Paxos, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
            catch (Exception e)
            {
                PostUnlessEnded(() => OnFailed(e), ct);
                return;
            }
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
