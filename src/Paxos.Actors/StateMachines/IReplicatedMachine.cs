namespace Paxos.Actors.StateMachines;

/// <summary>
/// A replicated state machine that this node hosts, so a query may also be a function. Each machine has a group of its own, with its own
/// log and leader. Its commands have an order among themselves, but not with those of other groups.
/// </summary>
public interface IReplicatedMachine<TCommand, TResult> : IStateMachineClient<TCommand, TResult>;
