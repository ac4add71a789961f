using Paxos.Actors.Exceptions;
using Paxos.Actors.Log;
using Paxos.Actors.Platforms;
using Paxos.Actors.State;

namespace Paxos.Actors.Registers;

/// <summary>Lets the callers of one process update a key one at a time. Any thread may use it.</summary>
/// <remarks>The turns only avoid conflicts. An update is atomic because its write is conditional.</remarks>
/// <param name="node">The board of a member, or null on a client.</param>
internal sealed class UpdateQueues(SessionContext context, StatusBoard? node = null)
{
    private readonly Lock gate = new();
    private readonly Dictionary<string, KeyQueue> queues = new(StringComparer.Ordinal);

    // A single caller in a loop empties its queue after each update, but must make room for other processes too.
    private (string Key, UpdatePace Pace)? lastEmptied;

    /// <summary>The number of keys with an update in progress.</summary>
    public int Count
    {
        get
        {
            lock (gate)
                return queues.Count;
        }
    }

    private SessionContext Context => context;

    /// <summary>Appends a caller to the key's queue. The caller awaits <see cref="Turn.BeginAsync"/>, and disposes of the turn.</summary>
    /// <exception cref="NotAppliedException">The node serves no calls, so the caller need not wait for the earlier ones.</exception>
    public Turn Enter(string key, CancellationToken ct)
    {
        if (node?.Refusal is var (reason, message))
            throw new NotAppliedException(reason, message);
        lock (gate)
        {
            if (!queues.TryGetValue(key, out var queue))
            {
                var pace = lastEmptied is { } last && last.Key == key ? last.Pace : new UpdatePace(context.Platform);
                queues.Add(key, queue = new KeyQueue(key, pace));
            }
            var place = new WaitingUpdates.Place(context.Platform.NowMs, ct);
            var isFirst = (queue.Current ??= place) == place;
            if (isFirst)
                queue.Pace.OnIdleEnded();
            else
                queue.Waiting.Add(place);
            return new Turn(this, queue, place, isQueued: !isFirst);
        }
    }

    private void Leave(KeyQueue queue, WaitingUpdates.Place place)
    {
        lock (gate)
        {
            var nowMs = context.Platform.NowMs;
            if (place.Cancellation.IsCancellationRequested)
                queue.Waiting.OnGaveUp(place, nowMs);
            if (queue.Current != place)
            {
                queue.Waiting.Remove(place);
                return;
            }
            queue.Current = queue.Waiting.TakeNext(nowMs);
            if (queue.Current is { } next)
            {
                next.HasTurn.SetResult();
                return;
            }
            queues.Remove(queue.Key);
            lastEmptied = (queue.Key, queue.Pace);
        }
    }

    /// <summary>The callers of one key. The gate guards the first two properties, and only the current caller changes the others.</summary>
    internal sealed record KeyQueue(string Key, UpdatePace Pace)
    {
        /// <summary>The caller that has the turn.</summary>
        public WaitingUpdates.Place? Current { get; set; }

        public WaitingUpdates Waiting { get; } = new();

        /// <summary>The value that the last turn has written. It is null if that turn has failed.</summary>
        public RegisterItem? LastWritten { get; set; }

        /// <summary>How many attempts have lost to other writers, in total.</summary>
        public long Losses { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

        public long LossesAtLastWrite { get; set; }

        /// <summary>When the cluster has last answered, plus the deliberate pauses since. The waiting callers time out from here.</summary>
        public long ProgressAtMs { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }
    }

    /// <summary>The place of one caller in a queue.</summary>
    internal sealed class Turn(UpdateQueues owner, KeyQueue queue, WaitingUpdates.Place place, bool isQueued) : IDisposable
    {
        private readonly SessionContext context = owner.Context;
        private readonly long lossesAtEntry = queue.Losses;

        public KeyQueue Queue => queue;

        /// <summary>The attempts that the queue has lost in a row since this caller entered it.</summary>
        public long Losses => queue.Losses - Math.Max(lossesAtEntry, queue.LossesAtLastWrite);

        /// <summary>Completes when the caller has the turn.</summary>
        public async Task BeginAsync(CancellationToken ct)
        {
            await WhileQueueMovesAsync(place.HasTurn.Task, ct).ConfigureAwait(false);
            // A caller that has given up must leave the last turn's value to the next one.
            ct.ThrowIfCancellationRequested();
        }

        /// <summary>Awaits a read. The time that the caller has spent in a stalled queue counts towards the read's timeout.</summary>
        public async Task<RegisterItem?> ReadAsync(Task<RegisterItem?> read, CancellationToken ct)
        {
            await WhileQueueMovesAsync(read.MayBeAbandoned(), ct).ConfigureAwait(false);
            var item = await read.ConfigureAwait(false);
            OnAnswer();
            return item;
        }

        public void OnAnswer() => queue.ProgressAtMs = context.Platform.NowMs;

        public Task PauseAsync(TimeSpan pause, CancellationToken ct)
        {
            queue.ProgressAtMs += (long)pause.TotalMilliseconds;
            return Task.Delay(pause, context.Platform.Time, ct);
        }

        public void Dispose() => owner.Leave(queue, place);

        private async Task WhileQueueMovesAsync(Task awaited, CancellationToken ct)
        {
            while (isQueued && !awaited.IsCompleted)
            {
                var stalledMs = context.Platform.NowMs - Math.Max(place.EnteredAtMs, queue.ProgressAtMs);
                var leftMs = (long)context.OperationTimeout.TotalMilliseconds - stalledMs;
                if (leftMs <= 0)
                {
                    throw new NotAppliedException(
                        NotAppliedReason.NoQuorum,
                        $"This process's updates of '{queue.Key}' made no progress within the operation timeout. No quorum has answered, "
                        + "or the function of an earlier update blocks. This update was not applied.");
                }
                await awaited.WaitAsync(TimeSpan.FromMilliseconds(Math.Min(leftMs, int.MaxValue)), context.Platform.Time, ct)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                ct.ThrowIfCancellationRequested();
            }
        }
    }
}
