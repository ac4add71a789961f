using System.Runtime.CompilerServices;
using Paxos.Actors.Wire;
using Paxos.Protocol;
using Paxos.Protocol.MultiPaxos;

namespace Paxos.TestKit.Network;

/// <summary>Remembers the Accepts that one network has carried, because an Accepted names only its ballot and its slot.</summary>
internal sealed class SentAccepts
{
    private static readonly ConditionalWeakTable<LogAccepted, Accept> Answered = [];

    private readonly Dictionary<(GroupId Group, Ballot Ballot, ulong Slot), Accept> accepts = [];

    public static Accept? AnsweredBy(LogAccepted accepted) => Answered.TryGetValue(accepted, out var accept) ? accept : null;

    public void Note(object sent)
    {
        if (sent is not NodeEnvelope { Group: var group, Message: var message })
            return;
        if (message is Accept accept)
            accepts[(group, accept.Ballot, accept.Slot)] = accept;
        else if (message is Accepted accepted && accepts.TryGetValue((group, accepted.Ballot, accepted.Slot), out var answered))
            Answered.AddOrUpdate(accepted, answered);
    }
}
