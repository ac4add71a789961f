using System.Runtime.CompilerServices;
using Paxos.Actors.Wire;
using Paxos.Protocol;
using Paxos.Protocol.MultiPaxos;
using Paxos.Protocol.SingleDecree;
using MultiPaxos = Paxos.Protocol.MultiPaxos;
using SingleDecree = Paxos.Protocol.SingleDecree;

namespace Paxos.TestKit.Network;

/// <summary>
/// Remembers what the messages of one network do not say themselves. An Accepted lacks the value of its Accept, and only the envelope has
/// the name of a decision.
/// </summary>
internal sealed class SentMessages
{
    private static readonly ConditionalWeakTable<Message, Message> Answered = [];
    private static readonly ConditionalWeakTable<DecisionMessage, string> Names = [];

    private readonly Dictionary<(GroupId Group, string Name, Ballot Ballot, ulong Slot), Message> accepts = [];

    /// <summary>Returns the Accept that an Accepted answers. Null: that Accept was not noted.</summary>
    public static Message? AnsweredBy(Message accepted) => Answered.TryGetValue(accepted, out var accept) ? accept : null;

    public static string? NameOf(DecisionMessage message) => Names.TryGetValue(message, out var name) ? name : null;

    public void Note(object sent)
    {
        if (sent is not NodeEnvelope { Group: var group, Name: var name, Message: var message })
            return;
        if (message is DecisionMessage ofDecision)
            Names.AddOrUpdate(ofDecision, name);
        if (PlaceOf(message) is not var (ballot, slot))
            return;
        if (message is LogAccept or DecisionAccept)
            accepts[(group, name, ballot, slot)] = message;
        else if (accepts.TryGetValue((group, name, ballot, slot), out var accept))
            Answered.AddOrUpdate(message, accept);
    }

    private static (Ballot Ballot, ulong Slot)? PlaceOf(Message message) => message switch
    {
        MultiPaxos.Accept accept => (accept.Ballot, accept.Slot),
        MultiPaxos.Accepted accepted => (accepted.Ballot, accepted.Slot),
        SingleDecree.Accept accept => (accept.Ballot, 0),
        SingleDecree.Accepted accepted => (accepted.Ballot, 0),
        _ => null,
    };
}
