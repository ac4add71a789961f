using Akka.Actor;
using Paxos.Actors.Roles;
using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.Protocol.MultiPaxos;
using Paxos.Protocol.Raft;

namespace Paxos.Actors.Members;

internal sealed record LogProbed(bool HasEntries) : INoSerializationVerificationNeeded;

/// <summary>Reads the journal of a log that is not open, and tells its parent whether the log ever had an entry.</summary>
internal sealed class LogProbe(NodeContext node, string group, ILogProtocol protocol)
    : JournaledActor(node, node.PersistenceId(group, RoleNames.OfLog(protocol.Storing)))
{
    private bool hasEntries;

    protected override bool IsPermanent => false;

    protected override void Recover(Event @event) => hasEntries |= protocol.HasEntry(@event);

    protected override void Recovered()
    {
        Context.Parent.Tell(new LogProbed(hasEntries));
        Context.Stop(Self);
    }

    protected override void Written(Event @event) => throw new NotSupportedException("A probe writes nothing.");

    protected override void OnCommand(object message) => Unhandled(message);

    /// <summary>The settings do not say which protocol a group had that this node does not host any more.</summary>
    public static IEnumerable<Props> PropsOfAllProtocols(NodeContext node, string group) =>
        ((ILogProtocol[])[new MultiPaxosProtocol(), new RaftProtocol()]).Select(protocol => JournaledProps.Create(() => new LogProbe(node, group, protocol)));
}
