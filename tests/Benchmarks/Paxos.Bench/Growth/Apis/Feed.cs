using System.Threading.Channels;

namespace Paxos.Bench.Growth.Apis;

/// <summary>An open watch or subscription. It reads all the time, as an app does, and keeps only whether each event is a reset.</summary>
internal sealed class Feed : IAsyncDisposable
{
    private readonly Channel<bool> events = Channel.CreateUnbounded<bool>();
    private readonly CancellationTokenSource stop = new();
    private readonly Task reading;

    /// <param name="read">Calls its first argument for each event, until the token is canceled.</param>
    public Feed(Func<Action<bool>, CancellationToken, Task> read) => reading = ReadAsync(read);

    public static Feed Of<T>(IAsyncEnumerable<T> source, Func<T, bool> isReset) => new(async (add, ct) =>
    {
        await foreach (var item in source.WithCancellation(ct))
            add(isReset(item));
    });

    /// <summary>Waits for the next event, which must be a reset.</summary>
    public Task ResetAsync() => TakeAsync(isReset: true);

    /// <summary>Waits for the next event, which must be a change.</summary>
    public Task ChangeAsync() => TakeAsync(isReset: false);

    public async ValueTask DisposeAsync()
    {
        await stop.CancelAsync();
        await reading;
        stop.Dispose();
    }

    private async Task TakeAsync(bool isReset)
    {
        if (await events.Reader.ReadAsync() != isReset)
            throw new InvalidOperationException(isReset ? "A watch began without a reset." : "A watch got a reset instead of a change.");
    }

    private async Task ReadAsync(Func<Action<bool>, CancellationToken, Task> read)
    {
        try
        {
            await read(isReset => events.Writer.TryWrite(isReset), stop.Token);
            events.Writer.Complete();
        }
        catch (Exception e)
        {
            events.Writer.Complete(e);
        }
    }
}
