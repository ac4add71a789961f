namespace Paxos.Actors.StateMachines;

/// <summary>
/// Declares that no result of a state machine depends on a change of this member, such as a service, a metric, a cache or a constant
/// table. No snapshot has the member, and a change inside its object stays if a command throws.
/// </summary>
/// <remarks>
/// Put it on a field, an automatic property or a parameter of the primary constructor. Entries under log rules 13 ignore it.
/// </remarks>
[AttributeUsage(AttributeTargets.Field | AttributeTargets.Property | AttributeTargets.Parameter)]
public sealed class NotStateAttribute : Attribute;
