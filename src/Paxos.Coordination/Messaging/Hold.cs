using System.Diagnostics.CodeAnalysis;
using Akka.Actor;
using Akka.Event;
using Paxos.Actors;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Messaging;
using Paxos.Actors.Registers;

namespace Paxos.Coordination.Messaging;

/// <summary>Pursues one <see cref="HoldRequest"/>: it acquires, waits for the loss, and acquires again until it is ended.</summary>
/// <remarks>The gateway's actor calls the public members. The loop runs outside the actor, and reports to it by messages.</remarks>
[SuppressMessage("Design", "CA1001", Justification = "The source of the token holds nothing that must be released.")]
internal sealed class Hold(IPaxos paxos, HoldRequest first, IActorRef gateway, ILoggingAdapter log)
{
    private readonly CancellationTokenSource ended = new();
    private readonly CancellationTokenSource released = new();
    private volatile HoldRequest request = first;

    // What the holder has been told that it holds.
    private IHeldLock? granted;

    public HoldRequest Request => request;

    public bool HasEnded => ended.IsCancellationRequested;

    public void Start() => _ = RunAsync();

    /// <summary>Tells a holder that asks again of the grant that it already has.</summary>
    public void Repeat(HoldRequest again)
    {
        request = again;
        if (granted is not null)
            OnGranted(granted);
    }

    public void OnGranted(IHeldLock held)
    {
        granted = held;
        request.Update(held);
        TellHolder(new Granted(request.Name, held.Token) { Check = () => !HasEnded && held.IsHeld });
    }

    public void OnLost()
    {
        if (granted is not null)
            TellHolder(new GrantLost(request.Name, granted.Token));
        granted = null;
    }

    /// <summary>Ends the request, because the holder has asked for that or has stopped.</summary>
    public void Release()
    {
        released.Cancel();
        ended.Cancel();
    }

    /// <summary>Ends the request against the holder's will, and tells the holder.</summary>
    public void Fail(Exception cause)
    {
        ended.Cancel();
        OnLost();
        TellHolder(new RequestFailed(request, cause));
    }

    private void TellHolder(GatewayReply news) => request.Holder.Tell(news with { Request = request.Request }, gateway);

    private async Task RunAsync()
    {
        var hasWarned = false;
        while (!HasEnded)
        {
            try
            {
                await HoldUntilLostAsync().ConfigureAwait(false);
                hasWarned = false;
            }
            catch (Exception e) when (Outages.MayPass(paxos, e))
            {
                // Actors usually ask before their node has formed.
                if (!hasWarned && e is not NotAppliedException { Reason: NotAppliedReason.Forming })
                {
                    Outages.Warn(log, $"The request for '{request.Name}' failed, and is repeated.", e);
                    hasWarned = true;
                }
                await Outages.PauseAsync(paxos, ended.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
            catch (Exception e)
            {
                gateway.Tell(new Failed(this, e), ActorRefs.NoSender);
                return;
            }
        }
    }

    private async Task HoldUntilLostAsync()
    {
        var (asked, time) = (request, IHasContext.PlatformOf(paxos.Registers).Time);
        var held = await asked.AcquireAsync(paxos, ended.Token).ConfigureAwait(false);
        await using var release = held.ConfigureAwait(false);
        gateway.Tell(new Acquired(this, held), ActorRefs.NoSender);
        // A callback, because it runs even while the thread pool is blocked.
        var over = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(held.Lost, ended.Token);
        using var whenOver = either.Token.Register(() =>
        {
            gateway.Tell(new Lost(this), ActorRefs.NoSender);
            over.SetResult();
        });
        await over.Task.ConfigureAwait(false);
        if (released.IsCancellationRequested || held is EphemeralKey)
            return;
        // The holder may still be working. It gets the same time to stop as if its lock expired.
        using var margin = new CancellationTokenSource(asked.Options.Times.Interval, time);
        using var waiting = CancellationTokenSource.CreateLinkedTokenSource(margin.Token, released.Token);
        await ((Task)asked.Holder.WatchAsync(waiting.Token)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public abstract record Report(Hold Hold) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    public sealed record Acquired(Hold Hold, IHeldLock Held) : Report(Hold);

    public sealed record Lost(Hold Hold) : Report(Hold);

    public sealed record Failed(Hold Hold, Exception Cause) : Report(Hold);
}
