namespace Paxos.Actors.StateMachines;

/// <summary>
/// Declares that a call of this <see cref="StateMachine{TState,TCommand,TResult}"/> is never undone. The machine may then have a mutable
/// <c>State</c>, and mutable fields that its <c>Restore</c> fills. It must throw before it changes anything or notifies anybody.
/// </summary>
/// <remarks>
/// Derived classes inherit the declaration. Add or remove it only while no command throws after a change, because replicas with and
/// without it would differ. Entries under log rules 13 ignore it.
/// </remarks>
[AttributeUsage(AttributeTargets.Class)]
public sealed class NoUndoAttribute : Attribute;
