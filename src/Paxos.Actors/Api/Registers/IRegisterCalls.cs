using Paxos.Actors.Log;
using Paxos.Protocol;
using Paxos.Protocol.Registers;

namespace Paxos.Actors.Registers;

internal interface IRegisterCalls
{
    SessionContext Context { get; }

    Task<Value> ApplyAsync(RegisterCommand command, string? idempotencyKey, CancellationToken ct);

    Task<RegisterAnswer> QueryAsync(RegisterQuery query, Consistency consistency, CancellationToken ct);

    /// <summary>The caller has already checked the key or prefix.</summary>
    IAsyncEnumerable<RegisterEvent> WatchAsync(string keyOrPrefix, bool isPrefix, ulong? after, CancellationToken ct);
}
