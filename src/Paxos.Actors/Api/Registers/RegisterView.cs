using Paxos.Actors.Exceptions;
using Paxos.Actors.Log;
using Paxos.Actors.Platforms;

namespace Paxos.Actors.Registers;

/// <summary>
/// A copy of all registers with a prefix, which a watch keeps current. It is stale while the cluster is unreachable, and never goes back to
/// an earlier revision of the same cluster. Any thread may use it.
/// </summary>
public sealed class RegisterView<T> : IAsyncDisposable
{
    private static readonly TimeSpan PauseBeforeRetry = TimeSpan.FromMilliseconds(200);

    private readonly SessionContext? context;
    private readonly CancellationTokenSource ending;
    private volatile Published published = new(RegisterViewState<T>.Empty);
    private bool isDisposed;

    private RegisterView(IRegisterStore store, string prefix, RegisterDecoder<T> decoder)
    {
        context = (store as IHasContext)?.Context;
        ending = CancellationTokenSource.CreateLinkedTokenSource(context?.Stopped ?? default);
        Task Start() => RunAsync(store, prefix, decoder, ending.Token).MayBeAbandoned();
        // An app's own store may depend on the ambient state, for example to choose a tenant.
        Completion = context is null ? Start() : context.Platform.Time.Detached(Start);
    }

    /// <summary>The newest state. Reading it never waits.</summary>
    public RegisterViewState<T> Current => published.State;

    /// <summary>
    /// Completes when the view is disposed or its actor system ends. It fails if the view cannot go on, for example without a permission.
    /// </summary>
    public Task Completion { get; }

    /// <summary>Returns the current state as soon as it meets the condition. The condition may miss states that last only briefly.</summary>
    /// <exception cref="ObjectDisposedException">The view has ended. If it has failed, the call throws the exception of <see cref="Completion"/>.</exception>
    public async Task<RegisterViewState<T>> WaitUntilAsync(Func<RegisterViewState<T>, bool> condition, CancellationToken ct = default)
    {
        while (true)
        {
            var seen = published;
            if (condition(seen.State))
                return seen.State;
            if (!await seen.IsReplaced.Task.WaitAsync(ct).ConfigureAwait(false))
            {
                await Completion.ConfigureAwait(false);
                throw new ObjectDisposedException(nameof(RegisterView<>));
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref isDisposed, true))
            return;
        await ending.CancelAsync().ConfigureAwait(false);
        await Completion.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        ending.Dispose();
    }

    internal static async Task<RegisterView<T>> OpenAsync(
        IRegisterStore store, string prefix, RegisterDecoder<T> decoder, CancellationToken ct)
    {
        var revision = await CurrentRevisionAsync(store, prefix, ct).ConfigureAwait(false);
        var view = new RegisterView<T>(store, prefix, decoder);
        try
        {
            await view.WaitUntilAsync(state => IsLoaded(state) && state.Revision >= revision, ct).ConfigureAwait(false);
            return view;
        }
        catch
        {
            await view.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    // A watch of an app's own store may begin with a stale state.
    private static async Task<ulong> CurrentRevisionAsync(IRegisterStore store, string prefix, CancellationToken ct)
    {
        var context = (store as IHasContext)?.Context;
        while (true)
        {
            try
            {
                return (await store.RangeAsync(prefix, limit: 1, ct: ct).ConfigureAwait(false)).Revision;
            }
            catch (NotAppliedException e) when (MayPass(e) && context is { Stopped.IsCancellationRequested: false })
            {
                await Task.Delay(PauseBeforeRetry, context.Platform.Time, ct).ConfigureAwait(false);
            }
        }
    }

    private static bool MayPass(NotAppliedException refusal) =>
        refusal.Reason is NotAppliedReason.Forming or NotAppliedReason.NoQuorum or NotAppliedReason.Overloaded;

    private static bool IsLoaded(RegisterViewState<T> state) => !ReferenceEquals(state, RegisterViewState<T>.Empty);

    private async Task RunAsync(IRegisterStore store, string prefix, RegisterDecoder<T> decoder, CancellationToken ct)
    {
        try
        {
            while (true)
            {
                ulong? after = IsLoaded(Current) ? Current.Revision : null;
                await FollowAsync(store.WatchBatchesAsync(prefix, isPrefix: true, after, ct: ct), decoder).ConfigureAwait(false);
                // A refused watch fails at once, so this loop would spin without a pause.
                await Task.Delay(PauseBeforeRetry, IHasContext.PlatformOf(store).Time, ct).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException) when (ct.IsCancellationRequested)
        {
            // The view was disposed, or its actor system has ended.
        }
        finally
        {
            published.IsReplaced.SetResult(false);
        }
    }

    // Returns normally when the watch should be opened again, and throws otherwise.
    private async Task FollowAsync(IAsyncEnumerable<RegisterBatch> batches, RegisterDecoder<T> decoder)
    {
        try
        {
            await foreach (var batch in batches.ConfigureAwait(false))
            {
                var before = published;
                if (batch.Revision < before.State.Revision)
                    return;
                published = new Published(before.State.After(batch, decoder));
                before.IsReplaced.SetResult(true);
            }
        }
        catch (PaxosException e) when (MayGoOn(e))
        {
            // The cluster is unreachable for now.
        }
    }

    private bool MayGoOn(PaxosException failure) => failure switch
    {
        NotAppliedException { Reason: NotAppliedReason.Forbidden } => false,
        // A member that has failed gets no changes any more, so the view would be stale for ever.
        NotAppliedException { Reason: NotAppliedReason.NotMember } =>
            context is not { IsMember: true, Stopped.IsCancellationRequested: false },
        _ => failure is NotAppliedException or OutcomeUnknownException,
    };

    private sealed record Published(RegisterViewState<T> State)
    {
        /// <summary>False: this state is the last one.</summary>
        public TaskCompletionSource<bool> IsReplaced { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
