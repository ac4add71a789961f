using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Numerics;
using System.Runtime.CompilerServices;
using Paxos.Actors;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Leases;
using Paxos.Actors.Log;
using Paxos.Actors.Platforms;
using Paxos.Actors.Registers;
using Paxos.Actors.Storage;
using Paxos.Protocol;
using Paxos.Protocol.Leases;

namespace Paxos.Coordination;

/// <summary>Gets the leases of this process, has them renewed, and releases them.</summary>
[SuppressMessage("Design", "CA1001", Justification = "The semaphore has no wait handle.")]
internal sealed class LeaseKeeper
{
    /// <summary>
    /// Further calls wait for their turn. Otherwise a burst would reach <c>max-in-flight</c>, which refuses the renewals too, and each
    /// refused call would be repeated until the burst is over.
    /// </summary>
    public const int MaxCallsAtOnce = 1000;

    private static readonly ConditionalWeakTable<ILeaseSource, LeaseKeeper> Keepers = [];

    private readonly IMachineCalls calls;
    private readonly LeaseClock clock;
    private readonly ConcurrentDictionary<int, RenewalLoop> loops = [];
    private readonly SemaphoreSlim turns = new(MaxCallsAtOnce);

    public LeaseKeeper(IMachineCalls calls, TimeProvider time)
    {
        this.calls = calls;
        clock = new LeaseClock(time, calls.Sessions.Platform);
    }

    public Platform Platform => calls.Sessions.Platform;

    /// <exception cref="PaxosConfigurationException"><c>paxos.leases</c> is off.</exception>
    public static LeaseKeeper Of(IPaxos paxos) => Keepers.GetValue(
        LeaseSources.Behind(paxos) ?? throw new ArgumentException(
            $"A {paxos.GetType().Name} has no leases. For locks and elections, implement {nameof(ICoordination)} on this type, or make "
            + $"its property Registers return the Registers of a {nameof(PaxosExtension)} or a {nameof(PaxosClient)}.",
            nameof(paxos)),
        static source => new LeaseKeeper(
            source.Leases ?? throw new PaxosConfigurationException(
                "paxos.leases is off. Remove this setting on all nodes to use leases, locks and elections."),
            source.Clock));

    public IMachineCalls Calls => calls;

    /// <summary>
    /// Asks for a lease until the cluster answers. The lease is then renewed until it is released, or cannot be renewed in time.
    /// </summary>
    /// <param name="owner">The lease belongs to this name. If the same owner asks again, it takes over its own earlier lease.</param>
    /// <param name="waits">True: if the lease is taken, the result is a place in the queue. Await <see cref="KeptLease.Won"/>.</param>
    /// <param name="onWithdrawal">
    /// If the call fails although the request may be applied, the request is withdrawn in the background, and this action gets that task.
    /// The owner must await the task before its next request. Otherwise the withdrawal could end the next lease.
    /// </param>
    /// <returns>Null: another owner holds the lease.</returns>
    /// <exception cref="OperationCanceledException">There was no answer. The message has the last error.</exception>
    public async Task<KeptLease?> AcquireAsync(
        string name, string owner, LeaseTimes times, bool waits, string note, Action<Task>? onWithdrawal, CancellationToken ct)
    {
        ct.ThrowIfCancellationRequested();
        using var holding = calls.Sessions.Holdings.Add();
        if (calls.Sessions.Holdings.Ending.IsCancellationRequested)
            throw new NotAppliedException(NotAppliedReason.NoQuorum, "The actor system is ending.");
        var attempt = Incarnations.Draw(Platform).Number;
        var command = new LeaseCommand.Acquire(name, owner, attempt, (ulong)times.Timeout.TotalMilliseconds, waits, note);
        if (command.Problem is { } problem)
            throw new ArgumentException(problem);
        // All copies have one idempotency key, so a late copy cannot get the lease again after it was released.
        var (startedAt, outcome) = (Platform.Time.GetTimestamp(), "failed");
        ulong? sentMs = null;
        var isInDoubt = false;
        LeaseAnswer answer;
        try
        {
            var asking = CallAsync(
                command,
                LeaseMachine.TopicOf(attempt),
                ct,
                onSending: () => sentMs ??= clock.NowMs,
                onFailure: failure => isInDoubt |= failure is OutcomeUnknownException);
            answer = LeaseAnswer.Decode(await asking.ConfigureAwait(false));
            outcome = answer.Ticket == 0 ? "refused" : answer.Token == 0 ? "queued" : "acquired";
        }
        // Only the end of the actor system stops the retries with this. The caller holds nothing, whenever the end has come.
        catch (OutcomeUnknownException)
        {
            throw new NotAppliedException(
                NotAppliedReason.NotMember, "The actor system has ended before the answer. If the request was applied, it expires.");
        }
        // Even if a retry was refused, an earlier attempt that got no answer may have acquired the lease.
        // A request that was never sent is not withdrawn, because the withdrawal would take the lease.
        catch (Exception e) when (sentMs is not null && (e is OperationCanceledException || isInDoubt))
        {
            var withdrawal = Platform.Time.Detached(() => WithdrawAsync(command, times.Timeout));
            onWithdrawal?.Invoke(withdrawal);
            throw;
        }
        finally
        {
            LeaseMeter.OnAnswer(Platform.Time.GetElapsedTime(startedAt), outcome);
        }
        if (answer.Ticket == 0)
            return null;
        var lease = new KeptLease(answer.Ticket, times, clock) { Name = name };
        LoopOf(lease).Add(lease, sentMs!.Value);
        _ = Platform.Time.Detached(() => RemoveAsync(lease));
        lease.OnRenewed(sentMs.Value, answer.Token);
        if (answer.Token == 0)
            _ = Platform.Time.Detached(() => WatchQueueAsync(lease, attempt));
        return lease;
    }

    /// <summary>Asks the cluster whether the lease is still held, and renews it.</summary>
    /// <returns>False: the lease has ended.</returns>
    /// <exception cref="OperationCanceledException">There was no answer.</exception>
    public Task<bool> RenewAsync(KeptLease lease, CancellationToken ct) => RetryAsync(
        async () =>
        {
            await LoopOf(lease).RenewAsync([lease], ct).ConfigureAwait(false);
            return lease.IsValid;
        },
        ct);

    /// <summary>Ends the lease at once, so that the next owner can get it.</summary>
    /// <exception cref="OperationCanceledException">There was no answer. The lease ends after its timeout.</exception>
    public async Task ReleaseAsync(KeptLease lease, CancellationToken ct)
    {
        using var holding = calls.Sessions.Holdings.Add();
        lease.End(null);
        lease.Releasing.TrySetResult();
        await CallAsync(new LeaseCommand.Release(lease.Ticket), null, ct).ConfigureAwait(false);
    }

    /// <summary>Ends the lease here, and retries its release for at most the lease's timeout. The task never fails.</summary>
    public Task GiveUpAsync(KeptLease lease) => Platform.Time.Detached(() => ReleaseWithinTimeoutAsync(lease));

    private async Task ReleaseWithinTimeoutAsync(KeptLease lease)
    {
        using var limit = new CancellationTokenSource(lease.Times.Timeout, clock.Time);
        try
        {
            await ReleaseAsync(lease, limit.Token).ConfigureAwait(false);
        }
        catch (Exception e) when (IsFailedCall(e))
        {
            // The cluster ends the lease after its timeout.
        }
    }

    /// <summary>
    /// The time of a lease counts from the first request. If the answer came late, a renewal gives the owner its whole time.
    /// </summary>
    /// <returns>False: the lease has ended, or nearly.</returns>
    /// <exception cref="OperationCanceledException">There was no answer.</exception>
    public async Task<bool> EnsureTimeAsync(KeptLease lease, CancellationToken ct)
    {
        if (lease.Remaining < lease.Times.Interval)
            await RenewAsync(lease, ct).ConfigureAwait(false);
        return lease.IsValid && lease.Remaining >= lease.Times.Interval;
    }

    /// <summary>Releases the lease if it belongs to this owner, for example to an earlier process of it.</summary>
    /// <inheritdoc cref="ReleaseAsync(KeptLease, CancellationToken)"/>
    public async Task ReleaseAsync(string name, string owner, CancellationToken ct)
    {
        if (await GetAsync(name, ct).ConfigureAwait(false) is { Ticket: > 0 } state && state.Owner == owner)
            await CallAsync(new LeaseCommand.Release(state.Ticket), null, ct).ConfigureAwait(false);
    }

    /// <exception cref="OperationCanceledException">There was no answer.</exception>
    public async Task<LeaseState> GetAsync(string name, CancellationToken ct) =>
        LeaseState.Decode(await QueryAsync(name, ct).ConfigureAwait(false));

    /// <summary>Returns the current state of the lease, and then each change.</summary>
    public async IAsyncEnumerable<LeaseState> WatchAsync(string name, [EnumeratorCancellation] CancellationToken ct)
    {
        // A query may be newer than the notifications that follow it. Each token is the index of its grant.
        var (revision, lastToken) = (0UL, (ulong?)null);
        await foreach (var @event in WatchTopicAsync(LeaseMachine.TopicOf(name), isInternal: false, ct).ConfigureAwait(false))
        {
            if (@event.Kind == TopicEventKind.Progress || (@event.Kind == TopicEventKind.Notification && @event.Index <= revision))
                continue;
            var answer = @event.Kind == TopicEventKind.Reset ? await QueryAsync(name, ct).ConfigureAwait(false) : @event.Notification;
            var state = LeaseState.Decode(answer);
            revision = Math.Max(Math.Max(@event.Index, state.Token), LeaseState.RevisionOf(answer));
            if (state.Token == lastToken)
                continue;
            lastToken = state.Token;
            yield return state;
        }
    }

    // The intervals in one loop differ by less than a factor of two, so a short lease does not make all long ones renew at its pace.
    private RenewalLoop LoopOf(KeptLease lease) => loops.GetOrAdd(
        BitOperations.Log2(lease.Times.IntervalMs), static (_, keeper) => new RenewalLoop(keeper.calls, keeper.clock), this);

    // Local, because a query or a renewal follows each reset.
    internal IAsyncEnumerable<TopicEvent> WatchTopicAsync(string topic, bool isInternal, CancellationToken ct) =>
        new PositionedWatch<TopicEvent, TopicEvent>(
            () => calls.Source,
            (from, mode, token) => calls.WatchAsync(topic, isPrefix: false, from, token, mode),
            WatchStep.Of,
            (next, _) => next).RunAsync(after: null, topic, isPrefix: false, WatchMode.Local with { IsInternal = isInternal }, ct);

    // The request may have been applied, or may still be. Under its idempotency key, a repetition returns its ticket and adds no second
    // one. If the repetition is the first copy to be applied, it holds the lease until the release that follows.
    private async Task WithdrawAsync(LeaseCommand.Acquire command, TimeSpan within)
    {
        using var holding = calls.Sessions.Holdings.Add();
        try
        {
            using var asking = new CancellationTokenSource(within, clock.Time);
            var key = LeaseMachine.TopicOf(command.Process);
            var answer = LeaseAnswer.Decode(await CallAsync(command, key, asking.Token).ConfigureAwait(false));
            if (answer.Ticket == 0)
                return;
            using var releasing = new CancellationTokenSource(within, clock.Time);
            await CallAsync(new LeaseCommand.Release(answer.Ticket), null, releasing.Token).ConfigureAwait(false);
        }
        catch (Exception e) when (IsFailedCall(e))
        {
            // The cluster ends the ticket after its timeout, because nobody renews it.
        }
    }

    private Task<Value> QueryAsync(string name, CancellationToken ct) =>
        RetryAsync(() => InTurnAsync(() => calls.QueryAsync(LeaseMachine.Question(name), isLocal: false, ct), ct), ct);

    private Task<Value> CallAsync(
        LeaseCommand command, string? key, CancellationToken ct, Action? onSending = null, Action<PaxosException>? onFailure = null)
    {
        var encoded = command.Encode();
        return RetryAsync(() => InTurnAsync(Send, ct), ct, onFailure);

        Task<Value> Send()
        {
            onSending?.Invoke();
            // The caller may have given up just before this turn, and found that nothing was sent.
            ct.ThrowIfCancellationRequested();
            return calls.ApplyAsync(encoded, key, ct);
        }
    }

    // A turn lasts for one attempt, so that requests that keep failing do not block the releases.
    private async Task<Value> InTurnAsync(Func<Task<Value>> call, CancellationToken ct)
    {
        await turns.WaitAsync(ct).ConfigureAwait(false);
        try
        {
            return await call().ConfigureAwait(false);
        }
        finally
        {
            turns.Release();
        }
    }

    private async Task<T> RetryAsync<T>(Func<Task<T>> call, CancellationToken ct, Action<PaxosException>? onFailure = null)
    {
        PaxosException? failure = null;
        while (true)
        {
            try
            {
                if (failure is not null)
                    await Task.Delay(RenewalLoop.RetryAfter, clock.Time, ct).ConfigureAwait(false);
                return await call().MayBeAbandoned().WaitAsync(ct).ConfigureAwait(false);
            }
            catch (PaxosException e) when (Retries.MayPass(e, calls.Sessions))
            {
                failure = e;
                onFailure?.Invoke(e);
            }
            catch (OperationCanceledException e)
            {
                throw new OperationCanceledException(failure?.Message ?? "No answer has arrived.", e, ct);
            }
        }
    }

    private static bool IsFailedCall(Exception e) => e is PaxosException or OperationCanceledException or ArgumentException;

    // The renewals also say who has won, but the watch says it sooner.
    private async Task WatchQueueAsync(KeptLease lease, UInt128 attempt)
    {
        // Won also completes when the lease ends. The source is never disposed, because the watch may end before it is canceled.
        var ending = new CancellationTokenSource();
        _ = lease.Won.ContinueWith(_ => ending.Cancel(), TaskScheduler.Default);
        try
        {
            var events = WatchTopicAsync(LeaseMachine.TopicOf(attempt), isInternal: true, ending.Token);
            await foreach (var @event in events.ConfigureAwait(false))
            {
                var state = @event.Kind == TopicEventKind.Notification ? TicketState.Decode(@event.Notification)[0] : default;
                if (state.IsValid)
                    lease.OnGranted(state.Token);
                // After a pause of this process, the last renewal is too old to rely on the lease.
                if (@event.Kind == TopicEventKind.Reset || (state.IsValid && !lease.IsValid))
                    LoopOf(lease).RenewSoon(lease);
            }
        }
        catch (NotAppliedException e) when (e.Reason == NotAppliedReason.Forbidden && !lease.Won.IsCompleted)
        {
            // With a long timeout, the next renewal would tell the owner only after hours.
            lease.End(LossReason.Expired);
        }
        catch (Exception e) when (IsFailedCall(e))
        {
            // The lease is won or has ended, or the renewals will say so.
        }
    }

    private async Task RemoveAsync(KeptLease lease)
    {
        var holdings = calls.Sessions.Holdings;
        using var holding = holdings.Add();
        using var unrenewable = CancellationTokenSource.CreateLinkedTokenSource(holdings.Ending, calls.Sessions.Stopped);
        await using (unrenewable.Token.Register(() => lease.End(LossReason.Expired)).ConfigureAwait(false))
            await lease.Ended.ConfigureAwait(false);
        LoopOf(lease).Remove(lease);
        // Only the owner may release the lease, because its work may still run.
        if (holdings.Ending.IsCancellationRequested)
            await lease.Releasing.Task.ConfigureAwait(false);
    }
}
