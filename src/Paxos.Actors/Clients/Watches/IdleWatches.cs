using Paxos.Actors.ClientWire;
using Paxos.Actors.Platforms;
using Proto = Paxos.Actors.Wire.Proto;

namespace Paxos.Actors.Clients;

/// <summary>
/// Carries all idle watches of a client for one service in one call, which the member's <c>OpenIdleWatches</c> answers. A watch
/// leaves with its first page that has more than progress.
/// </summary>
/// <remarks>Invariant: any failure loses all these watches, because a page may be lost. Each begins again at its cursor.</remarks>
/// <param name="machine">Empty: the registers.</param>
internal sealed class IdleWatches(ClientCalls client, string machine)
{
    private readonly Lock gate = new();
    private readonly Dictionary<ulong, Inbox> watches = [];

    // The watches of which the member has not been told yet.
    private readonly Queue<ulong> added = new();
    private TaskCompletionSource changed = new();
    private bool isRunning;

    public Inbox Add(ulong watch)
    {
        var inbox = new Inbox(gate);
        bool starts;
        lock (gate)
        {
            watches[watch] = inbox;
            added.Enqueue(watch);
            changed.TrySetResult();
            (starts, isRunning) = (!isRunning, true);
        }
        if (starts)
            _ = client.Sessions.Platform.Time.Detached(RunAsync);
        return inbox;
    }

    public void Remove(ulong watch)
    {
        lock (gate)
            watches.Remove(watch);
    }

    private async Task RunAsync()
    {
        for (var goesOn = true; goesOn;)
        {
            var id = (ulong)client.Sessions.Platform.Random.NextInt64();
            // Each watch learns the reason of a failure from its own next call.
            var following = FollowAsync(id);
            await ((Task)following).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            client.EndWatch(id);
            lock (gate)
            {
                if (following is not { IsCompletedSuccessfully: true, Result: true })
                    LoseAll();
                goesOn = isRunning = watches.Count > 0;
            }
        }
    }

    // Returns true when no watch is idle. A watch cannot wait for the open call, so it is sent in the next one, which ends the open one.
    private async Task<bool> FollowAsync(ulong id)
    {
        Task<Proto.Reply>? open = null;
        for (var page = 0UL; TakeAdded(id, page) is var (next, nextChange); page++)
        {
            var call = client.CallAsync(new Proto.Call { Idle = next }, mayRepeat: false, CancellationToken.None, isLimited: false)
                .MayBeAbandoned();
            if (open is not null && !Deliver(await open.ConfigureAwait(false)))
                return false;
            open = await Task.WhenAny(call, nextChange).ConfigureAwait(false) == call ? null : call;
            if (open is null && !Deliver(await call.ConfigureAwait(false)))
                return false;
        }
        return true;
    }

    private (Proto.IdleNext Next, Task NextChange)? TakeAdded(ulong id, ulong page)
    {
        lock (gate)
        {
            if (watches.Count == 0)
            {
                added.Clear();
                return null;
            }
            var next = new Proto.IdleNext { Id = id, Page = page, Machine = machine };
            while (next.Added.Count < CallContract.MaxAddedWatches && added.TryDequeue(out var watch))
                next.Added.Add(watch);
            changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
            return (next, added.Count > 0 ? Task.CompletedTask : changed.Task);
        }
    }

    // Returns false if the member has lost the watches, or the client has left it.
    private bool Deliver(Proto.Reply reply)
    {
        if (reply.Idle is not { } idle)
            return false;
        lock (gate)
        {
            foreach (var page in idle.Pages)
            {
                watches.GetValueOrDefault(page.Watch)?.Put(page);
                if (!page.IsIdle)
                    watches.Remove(page.Watch);
            }
            foreach (var watch in idle.Lost)
            {
                if (watches.Remove(watch, out var inbox))
                    inbox.Put(null);
            }
        }
        return true;
    }

    private void LoseAll()
    {
        foreach (var inbox in watches.Values)
            inbox.Put(null);
        watches.Clear();
        added.Clear();
    }

    /// <summary>Holds the newest page of an idle watch. Only a page with nothing but progress is ever replaced.</summary>
    internal sealed class Inbox(Lock gate)
    {
        private TaskCompletionSource arrival = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private Proto.WatchPage? newest;

        public Task Arrival => arrival.Task;

        public void Put(Proto.WatchPage? page)
        {
            newest = page;
            arrival.TrySetResult();
        }

        /// <summary>Returns the page that has arrived. Null: the watch is lost.</summary>
        public Proto.WatchPage? Take()
        {
            lock (gate)
            {
                (var page, newest, arrival) = (newest, null, new(TaskCreationOptions.RunContinuationsAsynchronously));
                return page;
            }
        }
    }
}
