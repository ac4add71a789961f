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
    private readonly SessionContext? context;
    private readonly CancellationTokenSource ending;
    private readonly Published loading = new(RegisterViewState<T>.Empty);
    private volatile Published published;
    private bool isDisposed;

    private RegisterView(IRegisterStore store, string prefix, RegisterDecoder<T> decoder)
    {
        published = loading;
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
        ct.ThrowIfCancellationRequested();
        var view = new RegisterView<T>(store, prefix, decoder);
        try
        {
            if (await view.loading.IsReplaced.Task.WaitAsync(ct).ConfigureAwait(false))
                return view;
            await view.Completion.ConfigureAwait(false);
            throw new NotAppliedException(NotAppliedReason.NoQuorum, "The actor system has ended.");
        }
        catch
        {
            await view.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    private async Task RunAsync(IRegisterStore store, string prefix, RegisterDecoder<T> decoder, CancellationToken ct)
    {
        try
        {
            await foreach (var batch in store.WatchBatchesAsync(prefix, isPrefix: true, ct: ct).ConfigureAwait(false))
            {
                var before = published;
                published = new Published(before.State.After(batch, decoder));
                before.IsReplaced.SetResult(true);
            }
            throw new NotAppliedException(NotAppliedReason.NoQuorum, "The store has ended the watch of this view.");
        }
        catch (Exception e) when (e is OperationCanceledException or PaxosException
            && (ct.IsCancellationRequested || context is { Stopped.IsCancellationRequested: true }))
        {
            // The view was disposed, or its actor system has ended.
        }
        finally
        {
            published.IsReplaced.SetResult(false);
        }
    }

    private sealed record Published(RegisterViewState<T> State)
    {
        /// <summary>False: this state is the last one.</summary>
        public TaskCompletionSource<bool> IsReplaced { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
