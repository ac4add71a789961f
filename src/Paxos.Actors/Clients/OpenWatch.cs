using Paxos.Actors.Exceptions;
using Proto = Paxos.Actors.Wire.Proto;

namespace Paxos.Actors.Clients;

/// <summary>A watch of an app that is not a member. The app requests the events page by page.</summary>
internal sealed class OpenWatch(IAsyncEnumerable<Proto.WatchEvent> events, TimeProvider time) : IDisposable
{
    // Well below the timeout of the caller.
    private static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(2);

    private readonly CancellationTokenSource ending = new();
    private IAsyncEnumerator<Proto.WatchEvent>? source;
    private Task<bool>? coming;
    private ulong nextPage;
    private long idleSince = time.GetTimestamp();
    private int isBusy;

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
            var result = new Proto.WatchPage();
            coming ??= source.MoveNextAsync().AsTask();
            await ((Task)coming).WaitAsync(LongestWait, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            for (var bytes = 0; coming.IsCompleted;)
            {
                if (!await coming.ConfigureAwait(false))
                    throw new NotAppliedException(NotAppliedReason.NoQuorum, "The watch has ended at this node.");
                var item = source.Current;
                bytes += item.CalculateSize();
                // The event goes to the next page. One value alone may fill a frame, and remoting drops larger messages.
                if (result.Items.Count > 0 && bytes > Batches.MaxBytes)
                    break;
                result.Items.Add(item);
                coming = source.MoveNextAsync().AsTask();
            }
            return result;
        }
        finally
        {
            Keep();
            Interlocked.Exchange(ref isBusy, 0);
            if (ending.IsCancellationRequested)
                LetGo();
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

/// <summary>
/// The member no longer knows the watch. The client then opens a new one at the same position, so no app sees this exception.
/// </summary>
internal sealed class WatchLostException() : Exception("The watch is not open here.");
