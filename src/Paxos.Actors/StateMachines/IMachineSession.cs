using Paxos.Actors.Exceptions;

namespace Paxos.Actors.StateMachines;

/// <summary>A session with a state machine. The session ends when this object is disposed.</summary>
public interface IMachineSession<TCommand, TResult> : IAsyncDisposable
{
    /// <summary>The number that the machine sees in <see cref="Protocol.Log.Context.Session"/>.</summary>
    ulong Number { get; }

    /// <summary>
    /// Canceled when the session has ended, or may soon end because this process cannot reach the leader, or when its actor system ends.
    /// Stop using what belongs to the session, such as a lock. A pause of this process can delay the cancellation, so pass
    /// <see cref="Number"/> on to whatever the lock protects.
    /// </summary>
    CancellationToken Ended { get; }

    /// <exception cref="SessionExpiredException">The session has ended. The command was not applied.</exception>
    /// <inheritdoc cref="IStateMachineClient{TCommand,TResult}.ApplyAsync"/>
    Task<TResult> ApplyAsync(TCommand command, CancellationToken ct = default);
}
