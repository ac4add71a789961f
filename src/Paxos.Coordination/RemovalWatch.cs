using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Cluster;
using Akka.Remote;

namespace Paxos.Coordination;

/// <summary>Finds out that Akka.Cluster has removed this node, although the node's own view still has it.</summary>
/// <remarks>
/// A node that was paused during its removal sees the others as unreachable, and asks for the lease of the split brain resolver. They may
/// have released it by then. With the lease, the node would go on as a second cluster. Its only hint is that they have quarantined it.
/// </remarks>
internal sealed class RemovalWatch
{
    private readonly ActorSystem system;
    private readonly ConcurrentDictionary<UniqueAddress, bool> quarantinedBy = [];

    public RemovalWatch(ExtendedActorSystem system)
    {
        this.system = system;
        system.SystemActorOf(Props.Create(() => new Listener(quarantinedBy)).WithDeploy(Deploy.Local));
    }

    /// <summary>Returns a member that has quarantined this node, if the node must take itself for removed. Otherwise null.</summary>
    public Address? RemovedBy()
    {
        if (quarantinedBy.IsEmpty)
            return null;
        var view = Cluster.Get(system).State;
        // A quarantine can have other causes, such as a full buffer. Without the lease, the resolver downs this node's whole side. So the
        // lease is refused only if that side is this node alone, and the others can go on without it.
        var isAlone = view.Members.Count > 2 && view.Members.Except(view.Unreachable).Count == 1;
        return isAlone ? view.Members.FirstOrDefault(member => quarantinedBy.ContainsKey(member.UniqueAddress))?.Address : null;
    }

    private sealed class Listener(ConcurrentDictionary<UniqueAddress, bool> quarantinedBy) : UntypedActor
    {
        protected override void PreStart() => Context.System.EventStream.Subscribe(Self, typeof(ThisActorSystemQuarantinedEvent));

        protected override void OnReceive(object message)
        {
            if (message is not ThisActorSystemQuarantinedEvent quarantine)
                return;
            foreach (var member in Cluster.Get(Context.System).State.Members.Where(member => member.Address == quarantine.RemoteAddress))
                quarantinedBy[member.UniqueAddress] = true;
        }
    }
}
