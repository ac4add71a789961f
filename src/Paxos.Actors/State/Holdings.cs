using System.Diagnostics.CodeAnalysis;

namespace Paxos.Actors.State;

/// <summary>
/// Counts the locks and sessions of an app, and the calls that release them, so that an orderly stop can wait for them. Any thread may use
/// this class.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "The source of the token holds nothing that must be released.")]
internal sealed class Holdings
{
    private readonly CancellationTokenSource ending = new();
    private readonly TaskCompletionSource released = new(TaskCreationOptions.RunContinuationsAsynchronously);

    // Begins at 1, so that it cannot reach 0 before EndAsync.
    private int count = 1;

    /// <summary>Canceled shortly before the node ends. Holders must then stop their work, and can still release.</summary>
    public CancellationToken Ending => ending.Token;

    /// <summary>Counts one holding until the result is disposed.</summary>
    public IDisposable Add()
    {
        Interlocked.Increment(ref count);
        return new Holding(this);
    }

    /// <summary>Cancels <see cref="Ending"/>, and completes when nothing is held. It must be called only once.</summary>
    public Task EndAsync()
    {
        ending.Cancel();
        Remove();
        return released.Task;
    }

    private void Remove()
    {
        if (Interlocked.Decrement(ref count) == 0)
            released.TrySetResult();
    }

    private sealed class Holding(Holdings all) : IDisposable
    {
        public void Dispose() => all.Remove();
    }
}
