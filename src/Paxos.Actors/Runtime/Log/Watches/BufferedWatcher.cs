using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Threading.Channels;
using Paxos.Actors.Limits;

namespace Paxos.Actors.Log;

/// <summary>
/// A watch with a buffer for the caller's thread. If the buffer is full, the watch ends, and the caller begins a new one.
/// </summary>
/// <param name="buffer">The number of events that may wait.</param>
/// <param name="memory">Limits the bytes that wait for all watchers of the node. Null: there is no such limit.</param>
internal abstract class BufferedWatcher<TEvent>(string topicOrPrefix, bool isPrefix, ulong? after, int buffer, SharedBuffer? memory)
    : Watcher(topicOrPrefix, isPrefix, after)
{
    // The approximate size of an event without its value.
    protected const int EventBytes = 128;

    private readonly SharedBuffer.Part? waiting = memory?.NewPart();
    private readonly Channel<TEvent> events = Channel.CreateUnbounded<TEvent>(new UnboundedChannelOptions { AllowSynchronousContinuations = true });
    private volatile bool isClosed;

    // The number of events that may wait in addition to the buffer.
    private volatile int allowance;

    public ChannelReader<TEvent> Events => events.Reader;

    public override bool IsClosed => isClosed;

    public void Close()
    {
        isClosed = true;
        waiting?.Close();
        events.Writer.TryComplete();
    }

    public override void End(Exception? reason = null) => events.Writer.TryComplete(reason);

    public async IAsyncEnumerable<TEvent> ReadAsync([EnumeratorCancellation] CancellationToken ct)
    {
        while (await WaitToReadAsync(ct).ConfigureAwait(false))
        {
            while (TryTake(out var next))
            {
                yield return next;
                ct.ThrowIfCancellationRequested();
            }
        }
    }

    // The channel wakes the reader on the thread of the actor that writes, and the reader leaves that thread at once. The channel could do
    // this itself, but only through the global queue of the thread pool, which a simulation cannot run.
    public async ValueTask<bool> WaitToReadAsync(CancellationToken ct)
    {
        var arrived = events.Reader.WaitToReadAsync(ct);
        var waits = !arrived.IsCompleted;
        try
        {
            return await arrived.ConfigureAwait(false);
        }
        finally
        {
            if (waits)
                await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        }
    }

    public abstract ulong IndexOf(TEvent item);

    protected abstract int ValueBytesOf(TEvent item);

    protected virtual bool TryTake([MaybeNullWhen(false)] out TEvent next)
    {
        if (events.Reader.TryRead(out next))
        {
            waiting?.Add(-(EventBytes + ValueBytesOf(next)));
            return true;
        }
        allowance = 0;
        return false;
    }

    /// <summary>Adds an event of the initial state. It always fits.</summary>
    protected void Begin(TEvent first, int more = 1)
    {
        allowance = Math.Max(allowance, more);
        TryWrite(first);
    }

    protected bool Add(TEvent next) => events.Reader.Count - allowance < buffer && waiting is not { IsFull: true } && TryWrite(next);

    // The write fails only after the end of the watch. Close then releases the bytes.
    private bool TryWrite(TEvent next)
    {
        waiting?.Add(EventBytes + ValueBytesOf(next));
        return events.Writer.TryWrite(next);
    }
}
