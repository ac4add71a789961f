using Paxos.Actors.ClientWire;
using Proto = Paxos.Actors.Wire.Proto;

namespace Paxos.Actors.Reception;

/// <summary>The member's end of <c>IdleWatches</c>. It answers one call with the pages of all watches that have events.</summary>
internal sealed class OpenIdleWatches(TimeProvider time)
{
    // Covers the id of a watch, and the framing of its page.
    private const int EntryBytes = 32;

    private readonly Lock gate = new();

    // The watches that have an event or have ended. Null: this member does not have the watch.
    private readonly Queue<(ulong Id, OpenWatch? Watch)> ready = new();

    // Completes when the open call is to be answered.
    private TaskCompletionSource? open;
    private ulong nextPage;
    private long askedAt = time.GetTimestamp();

    public TimeSpan SinceLastCall => time.GetElapsedTime(askedAt);

    /// <summary>Ends the open call, and returns the pages for this one within 2 seconds. Only the receptionist calls it.</summary>
    /// <param name="find">Returns null if the caller has no such watch.</param>
    /// <exception cref="WatchLostException">The caller asked for a page other than the next one.</exception>
    public async Task<Proto.IdlePages> NextAsync(Proto.IdleNext next, Func<ulong, OpenWatch?> find)
    {
        if (next.Page != nextPage || next.Added.Count > CallContract.MaxAddedWatches)
            throw new WatchLostException();
        (nextPage, askedAt) = (nextPage + 1, time.GetTimestamp());
        var call = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (gate)
        {
            open?.TrySetResult();
            open = call;
            if (ready.Count > 0)
                call.SetResult();
        }
        foreach (var id in next.Added)
            _ = ParkAsync(id, find(id));
        await OpenWatch.WaitAsync(call.Task, time).ConfigureAwait(false);
        // The client reads the answers in the order of its calls, so an earlier call must not take later events.
        lock (gate)
            return open == call ? TakePages() : new();
    }

    private async Task ParkAsync(ulong id, OpenWatch? watch)
    {
        if (watch?.TryPark() is { } arrival)
            await arrival.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        else
            watch = null;
        lock (gate)
        {
            ready.Enqueue((id, watch));
            open?.TrySetResult();
        }
    }

    private Proto.IdlePages TakePages()
    {
        var result = new Proto.IdlePages();
        for (var (room, count) = (Batches.MaxBytes, ready.Count); room > 0 && count > 0; room -= EntryBytes, count--)
        {
            var (id, watch) = ready.Dequeue();
            if (watch?.Unpark(room) is not { } page)
            {
                result.Lost.Add(id);
                continue;
            }
            page.Watch = id;
            result.Pages.Add(page);
            room -= page.CalculateSize();
            if (page.IsIdle)
                _ = ParkAsync(id, watch);
        }
        return result;
    }
}
