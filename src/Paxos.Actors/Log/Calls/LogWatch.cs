using System.Runtime.CompilerServices;
using Akka.Actor;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Platforms;
using Paxos.Actors.State;
using Paxos.Protocol.Log;

namespace Paxos.Actors.Log;

/// <summary>How fresh the resets of a watch are, and how long it waits for them. The default is that of an app's watch.</summary>
internal readonly record struct WatchMode
{
    public static readonly WatchMode Local = new() { IsLocal = true };

    /// <summary>True: a reset has the node's own state, and needs no quorum.</summary>
    public bool IsLocal { get; init; }

    /// <summary>
    /// True: the library has opened the watch for itself. It does not count towards the limits of the app, and gets progress only when
    /// its position falls behind in the history.
    /// </summary>
    public bool IsInternal { get; init; }

    /// <summary>
    /// For a caller that can go to another node: the watch waits this long for a quorum, and not at all for a node that starts. Null: it
    /// waits as long as waiting can help.
    /// </summary>
    public TimeSpan? Patience { get; init; }
}

/// <summary>One watch of a log of this node. Whenever a watcher has ended, it begins a new one at the same place.</summary>
/// <remarks>
/// Invariants: the caller gets each event once and in order, however slowly it reads, and a reset only if the history lacks an event.
/// A reset is as fresh as a linearizable read. A local one is at least as new as what the caller has seen.
/// </remarks>
internal sealed class LogWatch<TEvent>(
    LogCalls calls, LogGroup group, TimeProvider time, Func<ulong?, BufferedWatcher<TEvent>> create, WatchMode mode)
    where TEvent : class
{
    // A group may refuse a read at once. Without a delay, the retries would keep a thread busy until the group recovers.
    private static readonly TimeSpan RetryAfter = TimeSpan.FromMilliseconds(100);

    // A watcher is lost if an actor on its way stops.
    private static readonly TimeSpan LostAfter = TimeSpan.FromSeconds(5);

    public async IAsyncEnumerable<TEvent> RunAsync(ulong? after, [EnumeratorCancellation] CancellationToken ct)
    {
        var (from, seen, since) = (after, after ?? 0, time.GetTimestamp());
        while (true)
        {
            ct.ThrowIfCancellationRequested();
            var watcher = create(from);
            watcher.IsInternal = mode.IsInternal;
            using var ending = group.Ended.Register(() => watcher.End(Ended()));
            using var canceling = ct.Register(watcher.Close);
            try
            {
                if (!await TryBeginAsync(watcher, seen, since, ct).ConfigureAwait(false))
                    continue;
                // The number that the caller has brought may be of another cluster.
                if (after is not null && from == after && await IsForeignAsync(watcher, seen, ct).ConfigureAwait(false))
                {
                    (after, from, seen, since) = (null, null, 0, time.GetTimestamp());
                    continue;
                }
                while (!watcher.IsDone)
                {
                    await watcher.WaitAsync().ConfigureAwait(false);
                    while (watcher.TryTake(out var next))
                        yield return next;
                }
                (from, seen, since) = (watcher.ResumeAfter, Math.Max(seen, watcher.Seen), time.GetTimestamp());
            }
            finally
            {
                watcher.Close();
            }
        }
    }

    private static NotAppliedException Ended() => new(NotAppliedReason.NoQuorum, "The node has ended. Watch at another node.");

    // Returns false, after a pause, if the node cannot serve the watcher yet.
    private async Task<bool> TryBeginAsync(BufferedWatcher<TEvent> watcher, ulong seen, long since, CancellationToken ct)
    {
        if (group.Ended.IsCancellationRequested)
            throw Ended();
        try
        {
            watcher.NotBefore = mode.IsLocal ? seen
                : watcher.After is null ? await ReadIndexAsync(since, ct).ConfigureAwait(false)
                : null;
            (await group.ClientAsync(ct).ConfigureAwait(false)).Tell(new Watch(watcher));
            await watcher.Accepted.WaitAsync(LostAfter, time, ct).ConfigureAwait(false);
            return watcher.Failure is { } refusal ? throw refusal : true;
        }
        catch (TimeoutException)
        {
            return false;
        }
        catch (NotAppliedException e) when (Retries.MayPass(e, calls.Sessions, waitsForStart: mode.Patience is null))
        {
            if (time.GetElapsedTime(since) >= mode.Patience)
                throw new NotAppliedException(e.Reason, $"This node cannot get the current state. {e.Message}");
        }
        await group.NewWatches.PauseAsync(ct).ConfigureAwait(false);
        return false;
    }

    // Only a quorum can tell a number of another cluster from one that this node has yet to apply. No event waits for the answer.
    private async Task<bool> IsForeignAsync(BufferedWatcher<TEvent> watcher, ulong index, CancellationToken ct)
    {
        while (index > group.Board.Progress.Index && watcher.WaitAsync() is { IsCompleted: false } arrival)
        {
            var read = calls.AskAsync(new IndexQuestion(), isLocal: false, ct).MayBeAbandoned();
            await Task.WhenAny(read, arrival).ConfigureAwait(false);
            if (read.IsCompletedSuccessfully)
                return await read.ConfigureAwait(false) < index;
            if (!arrival.IsCompleted)
                await Task.Delay(RetryAfter, time, ct).ConfigureAwait(false);
        }
        return false;
    }

    private async Task<ulong> ReadIndexAsync(long since, CancellationToken ct)
    {
        var read = ReadInTurnAsync(ct);
        // The timeout of a read may be longer than the patience. Without any patience, there is one attempt.
        var limit = mode.Patience > TimeSpan.Zero
            ? TimeSpan.FromTicks(Math.Max(RetryAfter.Ticks, (mode.Patience.Value - time.GetElapsedTime(since)).Ticks))
            : Timeout.InfiniteTimeSpan;
        try
        {
            return await read.MayBeAbandoned().WaitAsync(limit, time, ct).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            throw new NotAppliedException(NotAppliedReason.NoQuorum, "No quorum has answered in time. Watch at another node.");
        }
    }

    private async Task<ulong> ReadInTurnAsync(CancellationToken ct)
    {
        await group.NewWatches.EnterAsync(ct).ConfigureAwait(false);
        try
        {
            return await calls.AskAsync(new IndexQuestion(), isLocal: false, ct).ConfigureAwait(false);
        }
        finally
        {
            group.NewWatches.Leave();
        }
    }

    private sealed class IndexQuestion : AwaitedQuestion<ulong>
    {
        protected override ulong Answer(Replica replica) => replica.Index;
    }
}
