using System.Diagnostics.CodeAnalysis;
using Akka.Actor;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Messaging;
using Paxos.Actors.Registers;

namespace Paxos.Coordination.Messaging;

/// <summary>Pursues one <see cref="HoldRequest"/>: it acquires, waits for the loss, and acquires again until it is ended.</summary>
/// <remarks>
/// <para>The asynchronous methods run outside the gateway's actor, and post their results to it.</para>
/// <para>Invariant: a grant is given back only when the calls made under it cannot be applied any more, or after its timeout.</para>
/// </remarks>
[SuppressMessage("Design", "CA1001", Justification = "The source of the token holds nothing that must be released.")]
internal sealed class Hold(HoldRequest first, Requester firstRequester, GatewayContext gateway, SemaphoreSlim keyCreations)
    : StandingRequest
{
    private readonly Requesters requesters = new();
    private readonly CancellationTokenSource ended = new();
    private readonly CancellationTokenSource released = new();

    // Set when the request ends. The inner task completes when the last grant may be given back.
    private readonly TaskCompletionSource<Task> lastCalls = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile HoldRequest request = first;

    // The last grant that has reached the gateway's actor.
    private Grant? grant;
    private StandingRequest? lastRepetition;
    private IActorRef? releaser;

    public override string Name => request.Name;

    private Requester FirstRequester => firstRequester;

    private bool IsKey => request.Kind == typeof(EphemeralKey);

    private bool IsShuttingDown => (gateway.Paxos.Registers as IHasContext)?.Context?.Holdings.Ending.IsCancellationRequested == true;

    public override bool IsSameAs(StandingRequest other) => other is Hold { request: var its } && its.Kind == request.Kind;

    public override void Repeat(StandingRequest again)
    {
        (request, lastRepetition) = (((Hold)again).request, again);
        Add(((Hold)again).FirstRequester);
        if (grant is not { IsCurrent: true } current)
            return;
        request.Update(current.Held);
        // One answer serves all repetitions of a pause.
        gateway.After(Pace.Pause, () =>
        {
            if (ReferenceEquals(again, lastRepetition))
                TellGranted(current);
        });
    }

    public override void MakeWay()
    {
        if (IsKey || grant is not { IsCurrent: true })
            return;
        OnLost();
        grant.Withdrawn.Cancel();
    }

    /// <param name="sender">The sender of the <see cref="Messaging.Release"/>, whose earlier calls must not be overtaken either.</param>
    public void Release(IActorRef sender)
    {
        releaser = sender;
        End();
        Owner.Forget(this);
    }

    public override void End()
    {
        base.End();
        requesters.Fail(new OperationCanceledException($"The request for '{Name}' was released, or its holder stopped, before the grant."));
        lastCalls.TrySetResult(EarlierCallsEndedAsync());
        released.Cancel();
        ended.Cancel();
    }

    public override void Fail(Exception cause)
    {
        base.Fail(cause);
        lastCalls.TrySetResult(EarlierCallsEndedAsync());
        ended.Cancel();
        OnLost();
        requesters.Fail(cause);
        TellHolder(new RequestFailed(request, cause));
    }

    protected override void Start()
    {
        Add(firstRequester);
        Pursue();
    }

    // A key that has been lost comes back at once, even if its holder keeps failing.
    private void Pursue() => gateway.After(IsKey && grant is not null ? TimeSpan.Zero : Pace.Pause, () => _ = RunAsync());

    private void Add(Requester requester)
    {
        requesters.Add(requester, request.Holder);
        if (requester.Ask is { } ask)
            _ = AwaitAskAsync(requester, ask);
    }

    private async Task AwaitAskAsync(Requester requester, Task ask)
    {
        await ask.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        gateway.Post(() =>
        {
            requesters.Remove(requester);
            EndIfAbandoned();
        });
    }

    private void EndIfAbandoned()
    {
        if (!HasEnded && requesters.IsAbandoned)
            Release(request.Holder);
    }

    private void OnGranted(Grant acquired)
    {
        if (HasEnded)
            return;
        // A key that was lost has not waited for the calls of its grant, so they stay noted.
        if (grant is not { CallsEnded: null })
            gateway.Indirect.Open(request.Holder, acquired.Held.Token);
        grant = acquired;
        request.Update(acquired.Held);
        TellGranted(acquired);
    }

    private void TellGranted(Grant told)
    {
        if (HasEnded || !told.IsCurrent)
            return;
        Pace.OnAnswer();
        var granted = new Granted(Name, told.Held.Token) { Check = () => !HasEnded && told.IsCurrent && told.Held.IsHeld };
        // The code after an Ask relies on the grant. If that has expired, its loss is on the way, and the Ask waits for the next one.
        if (granted.IsHeld)
            requesters.Grant(granted);
        TellHolder(granted);
        EndIfAbandoned();
    }

    private void OnLost()
    {
        if (grant is not { IsCurrent: true })
            return;
        grant.IsCurrent = false;
        TellHolder(new GrantLost(Name, grant.Held.Token));
    }

    private void TellHolder(GatewayReply news)
    {
        if (requesters.IsConfirmed)
            gateway.Tell(request.Holder, request, news);
    }

    // The first call for a grant fixes which calls count as earlier ones.
    private Task EarlierCallsEndedAsync() => grant is null ? Task.CompletedTask : grant.CallsEnded ??= AwaitCallsAsync(grant);

    private async Task AwaitCallsAsync(Grant ending)
    {
        var holder = request.Holder;
        IActorRef[] senders = [holder, releaser ?? holder, .. gateway.Indirect.Close(holder, ending.Held.Token)];
        var haveEnded = await gateway.AwaitCallsAsync(senders, ending.Options.Timeout).ConfigureAwait(false);
        // If the grant has expired meanwhile, its release changes nothing, and needs no warning.
        if (haveEnded || !ending.Held.IsHeld)
            return;
        Outages.Warn(
            gateway.Log,
            $"'{Name}' is released, although calls of its holder {holder.Path} have not ended within its timeout. They may be "
            + "applied while the next holder works.");
    }

    // Runs until one grant has ended, and then begins again.
    private async Task RunAsync()
    {
        var hasWarned = false;
        while (!HasEnded)
        {
            try
            {
                await HoldUntilLostAsync().ConfigureAwait(false);
                gateway.Post(Pursue);
                return;
            }
            catch (Exception e) when (Outages.IsOutage(gateway.Paxos, e))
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

    private async Task HoldUntilLostAsync()
    {
        var acquired = await AcquireAsync().ConfigureAwait(false);
        await using var release = acquired.Held.ConfigureAwait(false);
        gateway.Post(() => OnGranted(acquired));
        await AwaitEndAsync(acquired).ConfigureAwait(false);
        // A key that is merely lost must be written again without a delay.
        if (IsKey && !HasEnded && !IsShuttingDown)
            return;
        if (!IsKey)
            await AwaitMarginAsync(acquired).ConfigureAwait(false);

        // The holder's last calls may still be in the gateway's mailbox, so this question must queue behind them.
        // A gateway that stops does not answer it, but sets lastCalls.
        var earlierCalls = new TaskCompletionSource<Task>(TaskCreationOptions.RunContinuationsAsynchronously);
        gateway.Post(() => earlierCalls.SetResult(EarlierCallsEndedAsync()));
        var answer = await Task.WhenAny(lastCalls.Task, earlierCalls.Task).ConfigureAwait(false);
        await answer.Unwrap().ConfigureAwait(false);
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

        /// <summary>Completes when the earlier calls have ended. Null: the grant is not being given back.</summary>
        public Task? CallsEnded { get; set; }
    }
}
