using Paxos.Protocol;

namespace Paxos.Scenarios.Invariants;

/// <summary>
/// Watches the messages and journals of one log. It checks the invariants that only one protocol has, and tells <see cref="LogInvariants"/>
/// what was proposed, held and chosen. It never asks a role for its state.
/// </summary>
/// <remarks>
/// It must call these methods:
/// <list type="bullet">
/// <item><see cref="LogInvariants.ProposesNew"/>, <see cref="LogInvariants.UseUp(Paxos.Protocol.Log.Entry)"/> and
/// <see cref="LogInvariants.Proposed"/>, in this order, when an entry is proposed for a slot for the first time.</item>
/// <item><see cref="LogInvariants.Holds"/> and <see cref="LogInvariants.Trimmed"/>, when a journal has an entry, or has trimmed
/// entries.</item>
/// <item><see cref="LogInvariants.Chosen"/>, as soon as enough journals have the entry. No node can know it earlier.</item>
/// <item><see cref="LogInvariants.CheckChosenThrough"/>, when a message says that slots are chosen.</item>
/// </list>
/// </remarks>
internal interface IWitness
{
    /// <summary>A role has sent a message.</summary>
    /// <param name="life">The number of times that the role has started.</param>
    void Sent(Place from, Member member, int life, NodeId to, Message message);

    /// <summary>A role has begun to write an event.</summary>
    void Writing(Member member, Event @event);

    /// <summary>An event is in a journal.</summary>
    void Durable(Member member, Event @event);

    /// <summary>The role that stores the log has read its journal. Writes that are not durable are lost.</summary>
    void Restarted(Member member) { }
}
