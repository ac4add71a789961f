using Paxos.Actors.Registers;

namespace Paxos.Node.Cli;

/// <summary>Sends each operation as an HTTP request. Each client and each watch has its own connection.</summary>
internal sealed class HttpTarget(NodeClient node) : IBenchTarget
{
    private static readonly TimeSpan PauseBeforeReopening = TimeSpan.FromMilliseconds(100);

    private readonly RegisterClient registers = new(node);

    public Task<Answer> DecideAsync(Uri endpoint, string name, byte[] value, CancellationToken ct) => node.DecideAsync(endpoint, name, value, ct);

    public Task<Answer> WriteAsync(Uri endpoint, string key, byte[] value, Condition condition, TimeSpan? ttl, CancellationToken ct) =>
        registers.WriteAsync(endpoint, key, value, new RegisterOptions { Condition = condition, Ttl = ttl }, ct);

    public Task<Answer> WriteBothAsync(Uri endpoint, string first, string second, byte[] value, CancellationToken ct)
    {
        var transaction = new TransactionDocument(
            If: [new(first, Exists: true), new(second, Exists: true)], Then: [new("put", first, value), new("put", second, value)], Else: null);
        return registers.TransactAsync(endpoint, transaction, idempotencyKey: null, ct);
    }

    public Task<Answer> ReadAsync(Uri endpoint, string key, Consistency consistency, CancellationToken ct) =>
        registers.ReadAsync(endpoint, key, consistency, ct);

    public async Task WatchAsync(IReadOnlyList<Uri> endpoints, string key, IBenchWatch watch, CancellationToken ct)
    {
        while (true)
        {
            // The client resumes a stream that ends. It returns only if no node answers at the start.
            var streams = new WatchStreams(node, key, isPrefix: false, from: null, Tell);
            var outcome = await new WatchClient(node, endpoints, streams, Warn).RunAsync(ct);
            watch.OnBreak(string.Join(';', outcome.Said));
            await Task.Delay(PauseBeforeReopening, ct);
        }

        Task Tell(WatchReport report)
        {
            if (report.Event == RegisterWatch.Reset)
                watch.OnReset();
            else if (report.Value is { } value)
                watch.OnPut(value.Span);
            return Task.CompletedTask;
        }

        Task Warn(string why)
        {
            watch.OnBreak(why);
            return Task.CompletedTask;
        }
    }

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;
}
