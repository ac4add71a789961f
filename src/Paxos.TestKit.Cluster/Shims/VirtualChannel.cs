using System.Diagnostics.CodeAnalysis;
using System.Threading.Channels;

namespace Paxos.TestKit.AkkaCluster.Shims;

/// <summary>A real channel wakes its waiters on real threads. This one keeps its items in one, but lets its callers await a task.</summary>
internal sealed class VirtualChannel<T> : Channel<T>
{
    private readonly Channel<T> items;
    private readonly int capacity;
    private TaskCompletionSource changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private bool isComplete;

    /// <param name="capacity">Writers wait at this number of items.</param>
    public VirtualChannel(Channel<T> items, int capacity) =>
        (this.items, this.capacity, Reader, Writer) = (items, capacity, new VirtualReader(this), new VirtualWriter(this));

    private bool OnChanged(bool hasChanged)
    {
        if (hasChanged)
            Interlocked.Exchange(ref changed, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
        return hasChanged;
    }

    // The real channel is asked only when it can answer at once.
    private async ValueTask<bool> WaitAsync(bool toRead, CancellationToken ct)
    {
        for (var next = changed; !isComplete && (toRead ? items.Reader.Count == 0 : items.Reader.Count >= capacity); next = changed)
            await next.Task.WaitAsync(ct).ConfigureAwait(false);
        return toRead
            ? await items.Reader.WaitToReadAsync(ct).ConfigureAwait(false)
            : await items.Writer.WaitToWriteAsync(ct).ConfigureAwait(false);
    }

    // A real ReadAsync or WriteAsync wraps the error with which the channel was completed.
    private async Task UntilAsync(Func<bool> attempt, bool toRead, CancellationToken ct)
    {
        ct.ThrowIfCancellationRequested();
        try
        {
            while (!attempt())
            {
                if (!await WaitAsync(toRead, ct).ConfigureAwait(false))
                    throw new ChannelClosedException();
            }
        }
        catch (Exception e) when (e is not (ChannelClosedException or OperationCanceledException))
        {
            throw new ChannelClosedException(e);
        }
    }

    private sealed class VirtualReader(VirtualChannel<T> channel) : ChannelReader<T>
    {
        public override Task Completion => channel.items.Reader.Completion;

        public override bool CanCount => true;

        public override bool CanPeek => true;

        public override int Count => channel.items.Reader.Count;

        public override bool TryPeek([MaybeNullWhen(false)] out T item) => channel.items.Reader.TryPeek(out item);

        public override bool TryRead([MaybeNullWhen(false)] out T item) =>
            channel.items.Reader.TryRead(out item) && channel.OnChanged(hasChanged: true);

        public override ValueTask<bool> WaitToReadAsync(CancellationToken cancellationToken = default) =>
            channel.WaitAsync(toRead: true, cancellationToken);

        public override async ValueTask<T> ReadAsync(CancellationToken cancellationToken = default)
        {
            T? item = default;
            await channel.UntilAsync(() => TryRead(out item), toRead: true, cancellationToken).ConfigureAwait(false);
            return item!;
        }
    }

    private sealed class VirtualWriter(VirtualChannel<T> channel) : ChannelWriter<T>
    {
        // Writers that wait keep their order.
        private Task lastWrite = Task.CompletedTask;

        public override bool TryComplete(Exception? error = null)
        {
            channel.isComplete = true;
            return channel.OnChanged(channel.items.Writer.TryComplete(error));
        }

        public override bool TryWrite(T item) => lastWrite.IsCompleted && Add(item);

        public override ValueTask WriteAsync(T item, CancellationToken cancellationToken = default) =>
            new(lastWrite = WriteAsync(after: lastWrite, item, cancellationToken));

        public override async ValueTask<bool> WaitToWriteAsync(CancellationToken cancellationToken = default)
        {
            await lastWrite.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return await channel.WaitAsync(toRead: false, cancellationToken).ConfigureAwait(false);
        }

        private bool Add(T item) => channel.OnChanged(channel.items.Writer.TryWrite(item));

        private async Task WriteAsync(Task after, T item, CancellationToken ct)
        {
            await after.WaitAsync(ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await channel.UntilAsync(() => Add(item), toRead: false, ct).ConfigureAwait(false);
        }
    }
}
