using Paxos.Actors.Exceptions;
using Paxos.Actors.Registers;

namespace Paxos.Actors.StateMachines;

/// <summary>
/// Calls for a replicated state machine. The app may be a member of the cluster, or call it from elsewhere.
/// </summary>
/// <remarks>
/// A call takes at most <c>paxos.operation-timeout</c> (at most <c>paxos.client.operation-timeout</c> from elsewhere). The exception of a
/// failed call says whether the command may have been applied: see <see cref="ApplyAsync"/>.
/// </remarks>
public interface IStateMachineClient<TCommand, TResult>
{
    string Name { get; }

    /// <summary>Applies the command once on every node, and returns the machine's result.</summary>
    /// <param name="command">
    /// At most 1 MiB when it is encoded. If <typeparamref name="TCommand"/> is ReadOnlyMemory of bytes, 16 KiB more.
    /// </param>
    /// <param name="idempotencyKey">
    /// 1 to 128 bytes as UTF-8. If the same command comes again with the same key, from any node, it is not applied again, and the result
    /// is the first one. The log remembers a key for <c>paxos.log.idempotency-keep</c> after its last use. Without a key, do not repeat a
    /// call whose outcome is unknown: ask the machine first.
    /// </param>
    /// <param name="ct">Ends the wait, but does not take back the command.</param>
    /// <exception cref="ArgumentException">
    /// The machine refuses the command, or the command cannot be encoded. It was not applied.
    /// </exception>
    /// <exception cref="CommandFailedException">The machine threw an exception with this message, on every node.</exception>
    /// <exception cref="NotAppliedException">The command was not applied, and will not be.</exception>
    /// <exception cref="OutcomeUnknownException">
    /// The command may have been applied, or may be applied later. It is never applied twice.
    /// </exception>
    /// <exception cref="SessionExpiredException">
    /// The node was cut off for so long that its session in the log ended. The command was not applied.
    /// </exception>
    /// <exception cref="KeyConflictException">The idempotency key was used for another command.</exception>
    Task<TResult> ApplyAsync(TCommand command, string? idempotencyKey = null, CancellationToken ct = default);

    /// <summary>
    /// Asks the machine a question in the form of a command, which <see cref="StateMachine{TCommand,TResult}.Query"/> answers. Nothing is
    /// written.
    /// </summary>
    /// <param name="consistency">
    /// <see cref="Consistency.Linearizable"/>: the answer covers every command that was acknowledged before the call, on any node.
    /// </param>
    /// <exception cref="CommandFailedException">The machine threw an exception with this message.</exception>
    /// <exception cref="NotAppliedException">There was no answer in time.</exception>
    Task<TResult> QueryAsync(TCommand question, Consistency consistency = Consistency.Linearizable, CancellationToken ct = default);

    /// <summary>
    /// Asks this node's machine with a function that runs between two commands. The function must be quick, change nothing, and return
    /// values: not a collection that later commands change.
    /// </summary>
    /// <example><code>long balance = await bank.QueryAsync((Bank bank) => bank.BalanceOf("alice"));</code></example>
    /// <param name="question">If it throws, the call throws the same exception.</param>
    /// <param name="consistency">How recent the answer must be.</param>
    /// <exception cref="ArgumentException">The machine has another type.</exception>
    /// <exception cref="NotAppliedException">There was no answer in time.</exception>
    /// <exception cref="NotSupportedException">The app is a client, which has no replica on which the function could run.</exception>
    Task<TAnswer> QueryAsync<TMachine, TAnswer>(
        Func<TMachine, TAnswer> question, Consistency consistency = Consistency.Linearizable, CancellationToken ct = default)
        where TMachine : StateMachine<TCommand, TResult>;

    /// <summary>
    /// Watches the machine's notifications about a topic (<see cref="StateMachine{TCommand,TResult}.Notify"/>), in order. The first event
    /// is a reset, unless <paramref name="after"/> is given. A reset also comes if the node's history lacks notifications that the caller
    /// has missed. After a reset, ask the machine for its state: the events that follow are newer than the reset. A reset
    /// covers every command that was acknowledged before it, so the watch waits for its node and for a quorum.
    /// </summary>
    /// <param name="topic">A topic, or the beginning of all topics to watch.</param>
    /// <param name="isPrefix">True if <paramref name="topic"/> is the beginning of topics.</param>
    /// <param name="after">The position of the last event that the caller has seen.</param>
    /// <param name="ct">Ends the watch.</param>
    /// <exception cref="NotAppliedException">Waiting cannot help: a permission is missing, or the node has ended.</exception>
    IAsyncEnumerable<MachineEvent<TResult>> WatchAsync(
        string topic, bool isPrefix = false, WatchPosition? after = null, WatchOptions options = default, CancellationToken ct = default);

    /// <summary>
    /// Opens a session, for example for one connection of a network client or for one owner of locks. The machine sees it open and end
    /// (<see cref="StateMachine{TCommand,TResult}.OnSessionOpened"/>, <see cref="StateMachine{TCommand,TResult}.OnSessionClosed"/>). This
    /// process keeps the session alive until it is disposed. If the process is lost, the session ends after its timeout.
    /// </summary>
    /// <param name="timeout">
    /// 1 second to 1 day, in log time. With 4 seconds or more, the session survives a failover, also in an app that is not a member.
    /// </param>
    /// <exception cref="ArgumentException">The members host no machine of this name.</exception>
    /// <exception cref="ArgumentOutOfRangeException">The timeout is out of range.</exception>
    /// <exception cref="NotAppliedException">There is no leader.</exception>
    /// <exception cref="OutcomeUnknownException">The session may open later. It then ends after its timeout.</exception>
    Task<IMachineSession<TCommand, TResult>> OpenSessionAsync(TimeSpan timeout, CancellationToken ct = default);
}

/// <summary>An event of a watch.</summary>
/// <param name="Index">The index of the command that caused it. All notifications of one command have the same index.</param>
/// <param name="Topic">The topic of the notification. For a reset, the topic or prefix that is watched.</param>
/// <param name="IsReset">Earlier notifications may be missing. Ask the machine for its state.</param>
/// <param name="Notification">The machine's notification. For a reset, the default value.</param>
public sealed record MachineEvent<TResult>(ulong Index, string Topic, bool IsReset, TResult? Notification)
{
    private readonly Uncompared<WatchPosition?> position;

    /// <inheritdoc cref="Change{T}.Position"/>
    public WatchPosition Position { get => position.Value ?? WatchPosition.EndOf(Index); init => position = new(value); }
}
