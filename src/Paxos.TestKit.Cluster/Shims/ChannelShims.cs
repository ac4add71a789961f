using System.Diagnostics.CodeAnalysis;
using System.Threading.Channels;

namespace Paxos.TestKit.AkkaCluster;

[ShimsOf("System.Threading.Channels.Channel")]
internal static class ChannelShims
{
    public static Channel<T> CreateUnbounded<T>() =>
        Simulation.Current is null ? Channel.CreateUnbounded<T>() : new VirtualChannel<T>(Channel.CreateUnbounded<T>(), int.MaxValue);

    public static Channel<T> CreateUnbounded<T>(UnboundedChannelOptions options) =>
        Simulation.Current is null ? Channel.CreateUnbounded<T>(options) : CreateUnbounded<T>();

    public static Channel<T> CreateBounded<T>(int capacity) =>
        Simulation.Current is null ? Channel.CreateBounded<T>(capacity) : CreateBounded<T>(new BoundedChannelOptions(capacity));

    public static Channel<T> CreateBounded<T>(BoundedChannelOptions options) => CreateBounded<T>(options, itemDropped: null);

    public static Channel<T> CreateBounded<T>(BoundedChannelOptions options, Action<T>? itemDropped)
    {
        var real = Channel.CreateBounded(options, itemDropped);
        return Simulation.Current is null || options.Capacity == 0
            ? real
            : new VirtualChannel<T>(real, options.FullMode == BoundedChannelFullMode.Wait ? options.Capacity : int.MaxValue);
    }
}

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
        while (!isComplete && (toRead ? items.Reader.Count == 0 : items.Reader.Count >= capacity))
            await changed.Task.WaitAsync(ct).ConfigureAwait(false);
        return await (toRead ? items.Reader.WaitToReadAsync(ct) : items.Writer.WaitToWriteAsync(ct)).ConfigureAwait(false);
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
    }

    private sealed class VirtualWriter(VirtualChannel<T> channel) : ChannelWriter<T>
    {
        public override bool TryComplete(Exception? error = null)
        {
            channel.isComplete = true;
            return channel.OnChanged(channel.items.Writer.TryComplete(error));
        }

        public override bool TryWrite(T item) => channel.OnChanged(channel.items.Writer.TryWrite(item));

        public override ValueTask<bool> WaitToWriteAsync(CancellationToken cancellationToken = default) =>
            channel.WaitAsync(toRead: false, cancellationToken);
    }
}
