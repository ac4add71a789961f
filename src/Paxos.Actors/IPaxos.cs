using Paxos.Actors.Decisions;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Registers;
using Paxos.Actors.StateMachines;

namespace Paxos.Actors;

/// <summary>
/// What a Paxos cluster offers to an app. <see cref="PaxosExtension"/> offers it to an app whose actor system is a member, and
/// <see cref="PaxosClient"/> to an app elsewhere.
/// </summary>
public interface IPaxos
{
    /// <summary>The replicated registers, with values as bytes.</summary>
    IRegisterStore Registers { get; }

    /// <summary>Completes when calls are served: by this node, or for a client by a member that has a leader.</summary>
    /// <exception cref="OperationCanceledException">The wait was canceled. The message says what is missing.</exception>
    /// <exception cref="NotAppliedException">The node has failed, or the actor system has ended.</exception>
    Task ReadyAsync(CancellationToken ct = default);

    /// <summary>A replicated register with values of one type.</summary>
    /// <param name="key">1 to 512 bytes as UTF-8, see <see cref="InstanceName"/>.</param>
    /// <param name="codec">
    /// Null: UTF-8 for string, the bytes themselves for byte[] and ReadOnlyMemory, otherwise JSON by System.Text.Json.
    /// </param>
    /// <exception cref="ArgumentException">The key is empty, too long or malformed.</exception>
    IRegister<T> Register<T>(string key, ICodec<T>? codec = null);

    /// <summary>
    /// Decides a value for a name, once and forever. Returns the decided value: this one, or the one that was decided before. The call
    /// takes at most <c>paxos.operation-timeout</c> (<c>paxos.client.operation-timeout</c> from elsewhere).
    /// </summary>
    /// <param name="name">1 to 512 bytes as UTF-8, see <see cref="InstanceName"/>.</param>
    /// <param name="value">1 to 65,536 bytes as UTF-8.</param>
    /// <param name="ct">Ends the wait, but does not take back the value.</param>
    /// <exception cref="ArgumentException">The name or the value is empty, too long or not UTF-8.</exception>
    /// <exception cref="NotAppliedException">
    /// The value was not proposed. There was no quorum in time, there were too many calls, or this node is not a running member.
    /// </exception>
    /// <exception cref="OutcomeUnknownException">The value may be decided, now or later. It is safe to ask again.</exception>
    /// <exception cref="DecisionRetiredException">The name is retired.</exception>
    Task<string> DecideAsync(string name, string value, CancellationToken ct = default);

    /// <summary>
    /// Returns the decided value. Null: nothing was decided when the call began. A quorum is asked if the node does not know.
    /// </summary>
    /// <inheritdoc cref="DecideAsync"/>
    Task<string?> ReadDecisionAsync(string name, CancellationToken ct = default);

    /// <summary>Returns a page of the decisions whose names have the prefix. It misses no decision that was made before the call.</summary>
    /// <param name="after">The page begins after this name, or with the first one.</param>
    /// <param name="limit">1 to 1,000. A page also ends at about 512 KiB.</param>
    /// <exception cref="NotAppliedException">No quorum answered in time.</exception>
    Task<DecisionPage> ListDecisionsAsync(string prefix = "", string? after = null, int limit = 100, CancellationToken ct = default);

    /// <summary>Returns the decided value, as soon as there is one. The call proposes nothing, and goes on through outages.</summary>
    /// <param name="ct">Ends the wait, which has no timeout of its own.</param>
    /// <exception cref="DecisionRetiredException">The name is retired, or was retired during the wait.</exception>
    /// <exception cref="NotAppliedException">Too many callers wait, or this node is not a running member.</exception>
    Task<string> WaitForDecisionAsync(string name, CancellationToken ct = default);

    /// <summary>
    /// Closes a range of names forever, and deletes their values. Each later call for such a name fails with a
    /// <see cref="DecisionRetiredException"/>. It cannot be undone, and it is safe to repeat.
    /// </summary>
    /// <param name="prefix">Such as <c>orders/</c>.</param>
    /// <param name="below">
    /// A whole name, such as <c>orders/200</c>. The range has the lower names of the same length, and all names under them. So it has
    /// <c>orders/150</c> and <c>orders/150/paid</c>, but neither <c>orders/99</c> nor <c>orders/1000</c>. Null: the range has the prefix
    /// itself, and all names under it.
    /// </param>
    /// <param name="force">True: the range may cover the newest decisions, or have no bound.</param>
    /// <param name="dryRun">True: nothing is retired, and the result says what would happen.</param>
    /// <param name="ct">Ends the wait, but may not prevent the retirement.</param>
    /// <exception cref="ArgumentException">The prefix or the bound is malformed.</exception>
    /// <exception cref="RetirementRefusedException">The range looks like a slip, and is not forced.</exception>
    /// <exception cref="NotAppliedException">Nothing was retired, for example because there is no quorum.</exception>
    /// <exception cref="OutcomeUnknownException">No quorum answered in time. The range may be retired, now or later.</exception>
    Task<Decision.Retirement> RetireDecisionsAsync(
        string prefix, string? below, bool force = false, bool dryRun = false, CancellationToken ct = default);

    /// <summary>A replicated state machine, by the name that it has in the <see cref="PaxosSetup"/> of the members.</summary>
    /// <exception cref="ArgumentException">The machine is unknown, or has other types.</exception>
    IStateMachineClient<TCommand, TResult> StateMachine<TCommand, TResult>(string name);
}
