using Paxos.Actors.Log;
using Paxos.Protocol;
using Paxos.Protocol.Registers;

namespace Paxos.Actors.Registers;

internal interface IRegisterCalls : IRevocable
{
    SessionContext Context { get; }

    Task<Value> ApplyAsync(RegisterCommand command, string? idempotencyKey, CancellationToken ct, CallOptions options = default);

    Task<RegisterAnswer> QueryAsync(RegisterQuery query, Consistency consistency, CancellationToken ct);

    /// <summary>Returns sessions in the order of their ids. Only a member can.</summary>
    Task<IReadOnlyList<ListedSession>> ListSessionsAsync(ulong after, int limit, CancellationToken ct);

    /// <summary>Returns the ids of the user's sessions that have a key which matches. Only a member can.</summary>
    Task<IReadOnlyList<ulong>> FindSessionsAsync(string user, Func<string, bool> matches, CancellationToken ct);

    /// <summary>Returns the log that a watch of the key or prefix follows. Null: this process has not met its cluster yet.</summary>
    WatchSource? SourceOf(string keyOrPrefix, bool isPrefix);

    /// <summary>The caller has already checked the key or prefix.</summary>
    IAsyncEnumerable<RegisterEvent> WatchAsync(string keyOrPrefix, bool isPrefix, ulong? after, WatchMode mode, CancellationToken ct);
}
