using Paxos.Actors.ClientWire;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Registers;
using Proto = Paxos.Actors.Wire.Proto;

namespace Paxos.Actors.Reception;

/// <summary>A watch of an app that is not a member. The app requests the events page by page.</summary>
internal sealed class OpenWatch(IAsyncEnumerable<Proto.WatchEvent> events, TimeProvider time, bool isResumed = false) : IDisposable
{
    // Well below the timeout of the caller.
    private static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(2);

    // A resumed watch usually has no event, and its call holds a turn of the client. This is long enough for a refusal to arrive.
    private static readonly TimeSpan WaitOfResumed = TimeSpan.FromMilliseconds(50);

    private readonly CancellationTokenSource ending = new();
    private IAsyncEnumerator<Proto.WatchEvent>? source;
    private Task<bool>? coming;
    private ulong nextPage;
    private long idleSince = time.GetTimestamp();
    private int isBusy;
    private int isParked;

    private bool HasEvent => coming is { IsCompletedSuccessfully: true, Result: true };

    /// <summary>Completes with the task, or when a call has waited long enough. A timeout would cost an exception.</summary>
    public static async Task WaitAsync(Task arrival, TimeProvider time, TimeSpan? limit = null)
    {
        if (arrival.IsCompleted)
            return;
        var over = new TaskCompletionSource();
        using var timer = time.CreateTimer(
            static over => ((TaskCompletionSource)over!).TrySetResult(), over, limit ?? LongestWait, Timeout.InfiniteTimeSpan);
        await Task.WhenAny(arrival, over.Task).ConfigureAwait(false);
    }

    /// <summary>
    /// Returns the events that have arrived. If there are none, the method waits for up to 2 seconds. The page is empty if none arrives.
    /// </summary>
    /// <exception cref="WatchLostException">
    /// The caller asked for a page other than the next one, or an earlier request is still running.
    /// </exception>
    /// <exception cref="ArgumentException">The key or topic can't be watched.</exception>
    /// <exception cref="NotAppliedException">The node cannot serve the watch.</exception>
    public async Task<Proto.WatchPage> NextAsync(ulong page)
    {
        if (Interlocked.Exchange(ref isBusy, 1) == 1)
            throw new WatchLostException();
        try
        {
            if (page != nextPage || ending.IsCancellationRequested)
                throw new WatchLostException();
            nextPage++;
            source ??= events.GetAsyncEnumerator(ending.Token);
            coming ??= source.MoveNextAsync().AsTask();
            await WaitAsync(coming, time, isResumed && page == 0 ? WaitOfResumed : null).ConfigureAwait(false);
            if (coming.IsCompleted && !await coming.ConfigureAwait(false))
                throw new NotAppliedException(NotAppliedReason.NoQuorum, "The watch has ended at this node.");
            return TakePage(Batches.MaxBytes, takesAnyFirst: true);
        }
        finally
        {
            EndRequest();
        }
    }

    /// <summary>Returns a task that ends with the next event or the watch. Null: the watch is parked, or has not begun.</summary>
    public Task? TryPark() => Interlocked.Exchange(ref isParked, 1) == 0 ? coming : null;

    /// <summary>Returns the events that have arrived and fit. Null: the watch has ended, or a request is running.</summary>
    public Proto.WatchPage? Unpark(int maxBytes)
    {
        Volatile.Write(ref isParked, 0);
        if (Interlocked.Exchange(ref isBusy, 1) == 1)
            return null;
        try
        {
            return HasEvent && !ending.IsCancellationRequested ? TakePage(maxBytes, takesAnyFirst: false) : null;
        }
        finally
        {
            EndRequest();
        }
    }

    /// <summary>Restarts the idle time.</summary>
    public void Keep() => Volatile.Write(ref idleSince, time.GetTimestamp());

    /// <summary>Ends the watch if the app has requested no events for this long. Returns true if the watch was ended.</summary>
    public bool TryEnd(TimeSpan idle)
    {
        if (Volatile.Read(ref isBusy) == 1 || time.GetElapsedTime(Volatile.Read(ref idleSince)) < idle)
            return false;
        Dispose();
        return true;
    }

    public void Dispose()
    {
        if (ending.IsCancellationRequested)
            return;
        ending.Cancel();
        LetGo();
    }

    // One value alone may fill a frame, and remoting drops larger messages. So an event that does not fit goes to the next page.
    private Proto.WatchPage TakePage(int maxBytes, bool takesAnyFirst)
    {
        var page = new Proto.WatchPage { IsIdle = true };
        for (var bytes = 0; HasEvent; coming = source.MoveNextAsync().AsTask())
        {
            var item = source!.Current;
            bytes += item.CalculateSize();
            page.IsIdle &= item.Kind == (uint)RegisterEventKind.Progress;
            if (bytes > maxBytes && !(takesAnyFirst && page.Items.Count == 0))
                break;
            page.Items.Add(item);
        }
        return page;
    }

    private void EndRequest()
    {
        Keep();
        Interlocked.Exchange(ref isBusy, 0);
        if (ending.IsCancellationRequested)
            LetGo();
    }

    // Only the thread that sets isBusy may dispose of the source. A source that is not disposed would collect events forever.
    private void LetGo()
    {
        if (Interlocked.Exchange(ref isBusy, 1) == 0)
            _ = EndSourceAsync();
    }

    private async Task EndSourceAsync()
    {
        if (coming is not null)
            await ((Task)coming).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (source is not null)
            await source.DisposeAsync().ConfigureAwait(false);
        ending.Dispose();
    }
}
