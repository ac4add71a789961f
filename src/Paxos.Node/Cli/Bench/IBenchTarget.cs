using Paxos.Actors.Registers;

namespace Paxos.Node.Cli;

internal interface IBenchTarget : IAsyncDisposable
{
    /// <param name="endpoint">The client's node. <see cref="ClientTarget"/> ignores it.</param>
    /// <param name="value">A decision must be UTF-8.</param>
    Task<Answer> DecideAsync(Uri endpoint, string name, byte[] value, CancellationToken ct);

    // A run measures plain writes, so they have no idempotency key and are never retried.
    Task<Answer> WriteAsync(Uri endpoint, string key, byte[] value, Condition condition, TimeSpan? ttl, CancellationToken ct);

    /// <summary>Writes the value to two registers in one transaction, if both exist.</summary>
    Task<Answer> WriteBothAsync(Uri endpoint, string first, string second, byte[] value, CancellationToken ct);

    Task<Answer> ReadAsync(Uri endpoint, string key, Consistency consistency, CancellationToken ct);

    /// <summary>
    /// Watches a register until the call is cancelled. The first event is the current value. A watch that breaks resumes after its last
    /// event.
    /// </summary>
    /// <param name="endpoints">In the order in which they are tried. <see cref="ClientTarget"/> ignores them.</param>
    Task WatchAsync(IReadOnlyList<Uri> endpoints, string key, IBenchWatch watch, CancellationToken ct);
}

/// <summary>Receives the events of a watch, one at a time.</summary>
internal interface IBenchWatch
{
    /// <summary>The current value has arrived, because the watch has begun or missed changes.</summary>
    void OnReset();

    void OnPut(ReadOnlySpan<byte> value);

    /// <summary>The watch has ended, or could not be opened. It is retried.</summary>
    void OnBreak(string why);
}
