using Paxos.Actors.Exceptions;
using Paxos.Protocol;
using Paxos.Protocol.Log;

namespace Paxos.Actors.StateMachines;

/// <summary>
/// A state machine of an app. Every node has a copy, and applies the same commands in the same order. Name it in the
/// <see cref="PaxosSetup"/>, and call it through <see cref="IReplicatedMachine{TCommand,TResult}"/>. Most machines derive from
/// <see cref="StateMachine{TState,TCommand,TResult}"/>, which also writes and checks the snapshots.
/// </summary>
/// <remarks>
/// The machine must be deterministic: what it does may depend only on its state, the command and the <see cref="Context"/>. So it must not
/// use a clock (the context has the time), random numbers, a new Guid, other threads, files or static state. It must not depend on the
/// order of a Dictionary or a HashSet, which a restore can change. Nor may it depend on that of an ImmutableDictionary or ImmutableHashSet
/// of strings that a command has created, which differs between processes. One thread at a time calls it, in the invariant culture.
/// The nodes compare their results and notifications, and a node that differs from a majority stops serving the machine. They compare the
/// state itself only through <see cref="IHashedMachine"/>. To change a machine that has data, see <see cref="IVersionedMachine{T}"/>.
/// </remarks>
public abstract class StateMachine<TCommand, TResult>
{
    /// <summary>Takes the notifications. Null: nobody watches, for example in a unit test.</summary>
    internal Action<string, TResult>? Notified { get; set; }

    /// <summary>The size to which the current command may grow the state, in bytes. 0: there is no limit.</summary>
    internal long LimitBytes { get; set; }

    /// <inheritdoc cref="IStateMachine.SnapshotRules"/>
    internal SnapshotRules SnapshotRules { get; set; } = new(NeedsParameters: true);

    /// <summary>True for a machine of this library, whose results change only with the log rules.</summary>
    internal virtual bool IsBuiltIn => false;

    /// <summary>Null: the format of the snapshots is unknown.</summary>
    internal virtual JsonShape[]? StateShape => null;

    /// <inheritdoc cref="IStateMachine.Settings"/>
    internal virtual Value ReplicatedSettings { get => default; set { } }

    /// <summary>Why a snapshot or an undo would not bring the state back, with the remedies.</summary>
    internal virtual IEnumerable<string> DataProblems => [];

    /// <summary>Gives the state the order of <see cref="HashOrder.Stable"/>, after a constructor or a restore has set it.</summary>
    internal virtual void OrderState() { }

    /// <summary>Remembers the state for <see cref="TryUndoChange"/>. False: only the app knows where the state is.</summary>
    internal virtual bool TryBeginChange(in Context context) => false;

    /// <summary>Puts back the state of the last <see cref="TryBeginChange"/>. False: the changes stay.</summary>
    internal virtual bool TryUndoChange(in Context context) => false;

    /// <summary>
    /// Returns why the command makes no sense, or null. It is called before the command is proposed, by any thread, on a machine that
    /// applies no commands: so it can look only at the command itself.
    /// </summary>
    public virtual string? Refuse(TCommand command) => null;

    /// <summary>
    /// Applies one command. An exception is the command's result, and its caller gets a <see cref="CommandFailedException"/>. So it must
    /// happen on every node or on none. A <see cref="StateMachine{TState,TCommand,TResult}"/> then changes nothing, and notifies
    /// nobody. Changes made before the exception stay in a machine without <c>State</c>, or with <see cref="NoUndoAttribute"/>.
    /// </summary>
    public abstract TResult Apply(TCommand command, in Context context);

    /// <summary>
    /// Answers a question in the form of a command, and changes nothing. Apps that are no members can ask only in this way. By default, no
    /// question is answered.
    /// </summary>
    /// <exception cref="NotSupportedException">The machine answers no such question.</exception>
    public virtual TResult Query(TCommand question) => throw new NotSupportedException($"{GetType().Name} answers no questions: override Query.");

    /// <summary>
    /// A client has opened a session (<see cref="IStateMachineClient{TCommand,TResult}.OpenSessionAsync"/>). Its commands have this number
    /// in <see cref="Context.Session"/>.
    /// </summary>
    /// <param name="timeout">The session ends after this much log time without a sign of life.</param>
    public virtual void OnSessionOpened(ulong session, TimeSpan timeout, in Context context) { }

    /// <summary>
    /// A session has ended, because its client closed it or was silent for too long. Remove what belongs to it. This is also called for the
    /// sessions that nodes open for their other commands, after <c>paxos.log.session-timeout</c>.
    /// </summary>
    public virtual void OnSessionClosed(ulong session, in Context context) { }

    /// <summary>
    /// A restore or a recovery has begun this cluster with the state of another one, whose later commands are lost. All sessions have ended.
    /// </summary>
    /// <param name="grace">A machine that grants locks should grant none for this much log time. Their last holders may still be running.</param>
    public virtual void OnClusterRestored(TimeSpan grace, in Context context) { }

    /// <summary>
    /// The log time at which <see cref="OnTime"/> is to be called next, in milliseconds like <see cref="Context.TimeMs"/>.
    /// <see cref="ulong.MaxValue"/>: never. It is part of the state.
    /// </summary>
    public virtual ulong DueMs => ulong.MaxValue;

    /// <summary>The log time has reached <see cref="DueMs"/>. Do what is due, and set <see cref="DueMs"/> to a later time.</summary>
    public virtual void OnTime(in Context context) { }

    /// <summary>
    /// Returns an action that writes the current state. The action is called at most once, later, by another thread, while commands go on.
    /// So it must hold a copy of the state, or immutable collections. This method itself must be quick, because the log waits for it.
    /// </summary>
    public abstract Action<Stream> Freeze();

    /// <summary>Replaces the state with the one that <see cref="Freeze"/> wrote. It is the whole rest of the stream.</summary>
    public abstract void Restore(Stream snapshot);

    /// <summary>
    /// Tells everybody who watches the topic (<see cref="IStateMachineClient{TCommand,TResult}.WatchAsync"/>). Call it while the machine
    /// applies a command, or is told of a session or of the time. Every node must make the same calls.
    /// </summary>
    protected void Notify(string topic, TResult notification) => Notified?.Invoke(topic, notification);
}
