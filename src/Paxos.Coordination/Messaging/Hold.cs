using System.Diagnostics.CodeAnalysis;
using Akka.Actor;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Messaging;

namespace Paxos.Coordination.Messaging;

/// <summary>Pursues one <see cref="HoldRequest"/>: it acquires, waits for the loss, and acquires again until it is ended.</summary>
/// <remarks>
/// <para>The asynchronous methods run outside the gateway's actor, and post their results to it.</para>
/// <para>Invariant: a grant is given back only when the calls that were made under it cannot be applied any more.</para>
/// </remarks>
[SuppressMessage("Design", "CA1001", Justification = "The source of the token holds nothing that must be released.")]
internal sealed class Hold(HoldRequest first, GatewayContext gateway, SemaphoreSlim keyCreations) : StandingRequest
{
    private readonly CancellationTokenSource ended = new();
    private readonly CancellationTokenSource released = new();

    // Set when the request ends. The inner task completes when the last grant may be given back.
    private readonly TaskCompletionSource<Task> lastCalls = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile HoldRequest request = first;

    // The last grant of which the holder has been told.
    private Grant? grant;

    public override string Name => request.Name;

    private bool IsKey => request.Kind == typeof(EphemeralKey);

    public override bool IsSameAs(StandingRequest other) => other is Hold { request: var its } && its.Kind == request.Kind;

    public override void Repeat(StandingRequest again)
    {
        request = ((Hold)again).request;
        if (grant is not { IsCurrent: true } current)
            return;
        request.Update(current.Held);
        if (!IsKey && (Pace.IsFailing || Owner.HasJustFailed))
        {
            // The holder cannot do its work, so another candidate gets its turn.
            OnLost();
            current.Withdrawn.Cancel();
            return;
        }
        current.IsOwed = true;
        gateway.After(Pace.Pause, () => TellIfOwed(current));
    }

    /// <param name="sender">The sender of the <see cref="Messaging.Release"/>, whose earlier calls must not be overtaken either.</param>
    public void Release(IActorRef sender)
    {
        lastCalls.TrySetResult(SettleAsync(sender));
        End();
        Owner.Forget(this);
    }

    public override void End()
    {
        base.End();
        lastCalls.TrySetResult(SettleAsync(request.Holder));
        released.Cancel();
        ended.Cancel();
    }

    public override void Fail(Exception cause)
    {
        base.Fail(cause);
        lastCalls.TrySetResult(SettleAsync(request.Holder));
        ended.Cancel();
        OnLost();
        TellHolder(new RequestFailed(request, cause));
    }

    protected override void Start() => gateway.After(Pace.Pause, () => _ = RunAsync());

    private void OnGranted(Grant acquired)
    {
        if (HasEnded)
            return;
        grant = acquired;
        gateway.Fenced.Open(acquired.Held.Token);
        request.Update(acquired.Held);
        TellIfOwed(acquired);
    }

    private void TellIfOwed(Grant told)
    {
        if (HasEnded || !told.IsCurrent || !told.IsOwed)
            return;
        told.IsOwed = false;
        Pace.OnAnswer();
        TellHolder(new Granted(Name, told.Held.Token) { Check = () => !HasEnded && told.IsCurrent && told.Held.IsHeld });
    }

    private void OnLost()
    {
        if (grant is not { IsCurrent: true })
            return;
        grant.IsCurrent = false;
        TellHolder(new GrantLost(Name, grant.Held.Token));
    }

    private void TellHolder(GatewayReply news) => gateway.Tell(request.Holder, request, news);

    // The first call for a grant fixes which calls count as earlier ones.
    private Task SettleAsync(IActorRef releaser) => grant is null
        ? Task.CompletedTask
        : grant.Settled ??= AwaitCallsAsync([request.Holder, releaser, .. gateway.Fenced.Close(grant.Held.Token)], grant);

    private async Task AwaitCallsAsync(IActorRef[] senders, Grant ending)
    {
        // A grant that is lost anyway protects nothing any more.
        if (await gateway.SettleAsync(senders, ending.Options.Timeout).ConfigureAwait(false) || !ending.Held.IsHeld)
            return;
        Outages.Warn(
            gateway.Log,
            $"'{Name}' is released, although calls of its holder {request.Holder.Path} have not ended within its timeout. They may be "
            + "applied while the next holder works.");
    }

    private async Task RunAsync()
    {
        var hasWarned = false;
        while (!HasEnded)
        {
            try
            {
                var pause = await HoldUntilLostAsync().ConfigureAwait(false);
                hasWarned = false;
                await Task.Delay(pause, gateway.Time, ended.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
            catch (Exception e) when (Outages.MayPass(gateway.Paxos, e))
            {
                // Actors usually ask before their node has formed.
                if (!hasWarned && e is not NotAppliedException { Reason: NotAppliedReason.Forming })
                {
                    Outages.Warn(gateway.Log, $"The request for '{Name}' failed, and is repeated. {e.Message}");
                    hasWarned = true;
                }
                await Outages.PauseAsync(gateway.Paxos, ended.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
            catch (Exception e)
            {
                gateway.Post(() => OnFailed(e));
                return;
            }
        }
    }

    // Returns the pause before the next attempt.
    private async Task<TimeSpan> HoldUntilLostAsync()
    {
        var acquired = await AcquireAsync().ConfigureAwait(false);
        await using var release = acquired.Held.ConfigureAwait(false);
        gateway.Post(() => OnGranted(acquired));
        await AwaitEndAsync(acquired).ConfigureAwait(false);
        if (!IsKey)
            await AwaitMarginAsync(acquired).ConfigureAwait(false);

        // The holder's last calls may still be in the gateway's mailbox, so this question must queue behind them.
        var (earlierCalls, pause) = (new TaskCompletionSource<Task>(TaskCreationOptions.RunContinuationsAsynchronously), TimeSpan.Zero);
        gateway.Post(() =>
        {
            pause = IsKey ? TimeSpan.Zero : Pace.Pause;
            earlierCalls.SetResult(SettleAsync(request.Holder));
        });
        var settled = await Task.WhenAny(lastCalls.Task, earlierCalls.Task).Unwrap().ConfigureAwait(false);
        await settled.ConfigureAwait(false);
        return pause;
    }

    private async Task<Grant> AcquireAsync()
    {
        var turns = IsKey ? keyCreations : null;
        if (turns is not null)
            await turns.WaitAsync(ended.Token).ConfigureAwait(false);
        try
        {
            var asked = request;
            return new Grant(await asked.AcquireAsync(gateway.Paxos, ended.Token).ConfigureAwait(false), asked.Options);
        }
        finally
        {
            turns?.Release();
        }
    }

    private async Task AwaitEndAsync(Grant acquired)
    {
        var over = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var any = CancellationTokenSource.CreateLinkedTokenSource(acquired.Held.Lost, acquired.Withdrawn.Token, ended.Token);
        // A callback, because it runs even while the thread pool is blocked.
        using var whenOver = any.Token.Register(() =>
        {
            gateway.Post(() =>
            {
                if (!HasEnded)
                    OnLost();
            });
            over.SetResult();
        });
        await over.Task.ConfigureAwait(false);
    }

    // The holder may still be working. It gets the same time to stop as if its lock expired.
    private async Task AwaitMarginAsync(Grant acquired)
    {
        if (released.IsCancellationRequested)
            return;
        using var margin = new CancellationTokenSource(acquired.Options.Times.Interval, gateway.Time);
        using var waiting = CancellationTokenSource.CreateLinkedTokenSource(margin.Token, released.Token);
        await ((Task)request.Holder.WatchAsync(waiting.Token)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>One term of the holder, from an acquisition to its loss or release.</summary>
    private sealed class Grant(IHeldLock held, LockOptions options)
    {
        public IHeldLock Held => held;

        public LockOptions Options => options;

        /// <summary>Canceled if the gateway takes the grant away from a holder that keeps failing.</summary>
        public CancellationTokenSource Withdrawn { get; } = new();

        /// <summary>False once the holder has been sent <see cref="GrantLost"/>. Any thread may read it.</summary>
        public bool IsCurrent { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); } = true;

        /// <summary>True if the holder has asked, and has not been sent <see cref="Granted"/> since.</summary>
        public bool IsOwed { get; set; } = true;

        /// <summary>Completes when the earlier calls have ended. Null: the grant is not being given back.</summary>
        public Task? Settled { get; set; }
    }
}
