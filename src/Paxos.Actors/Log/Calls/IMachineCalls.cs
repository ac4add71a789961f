using Paxos.Actors.Exceptions;
using Paxos.Actors.Platforms;
using Paxos.Actors.State;
using Paxos.Protocol;
using Paxos.Protocol.Log;

namespace Paxos.Actors.Log;

/// <summary>Calls for one state machine, on this node or in a cluster of other nodes.</summary>
internal interface IMachineCalls : ISessionCalls, IRevocable
{
    /// <param name="idempotencyKey">1 to 128 bytes as UTF-8, or null.</param>
    Task<Value> ApplyAsync(Value command, string? idempotencyKey, CancellationToken ct, CallOptions options = default);

    /// <param name="isLocal">True if the answer may be stale.</param>
    Task<Value> QueryAsync(Value question, bool isLocal, CancellationToken ct);

    /// <summary>The log that the watches follow. Null: this process has not met its cluster yet.</summary>
    WatchSource? Source { get; }

    /// <param name="after">The last index that the caller has seen. Null: the watch begins with a reset.</param>
    IAsyncEnumerable<TopicEvent> WatchAsync(
        string topicOrPrefix, bool isPrefix, ulong? after, CancellationToken ct, WatchMode mode = default);
}

/// <summary>The calls with which a <see cref="LogSession"/> reaches its log.</summary>
internal interface ISessionCalls
{
    /// <summary>
    /// Passes on a command of a <see cref="LogSession"/>, and returns its result. The log applies the command once, however often it comes.
    /// </summary>
    /// <param name="ct">Ends the wait, but does not take back the command.</param>
    /// <exception cref="SessionExpiredException">The session has ended. The command was not applied.</exception>
    Task<Value> SendAsync(Command command, CancellationToken ct);

    SessionContext Sessions { get; }

    /// <summary>The one keeper of this process for the log.</summary>
    SessionKeeper Keeper { get; }
}

/// <summary>What a <see cref="LogSession"/> needs to know about the process in which it runs.</summary>
/// <param name="OperationTimeout">How long the opening may take.</param>
/// <param name="MaxInFlight">How many results the log keeps for a session.</param>
/// <param name="Clock">Measures when the session must be renewed. Timers do not depend on it.</param>
/// <param name="Platform">For timers and random numbers.</param>
/// <param name="Stopped">Canceled when the actor system ends.</param>
internal sealed record SessionContext(
    TimeSpan OperationTimeout, int MaxInFlight, TimeProvider Clock, Platform Platform, CancellationToken Stopped)
{
    public Holdings Holdings { get; init; } = new();

    /// <summary>True if the process is a member. A client can go to another member if its own has failed.</summary>
    public bool IsMember { get; init; }
}
