using Akka.Actor;
using Akka.Cluster;
using Akka.Event;

namespace Paxos.TestKit.AkkaCluster.Nodes;

/// <summary>Passes on what the report needs from the event stream of one process.</summary>
internal sealed class EventListener : ReceiveActor
{
    public EventListener()
    {
        var (owner, shared) = RealRemoting.Of(Context.System);
        Context.System.EventStream.Subscribe<DeadLetter>(Self);
        Context.System.EventStream.Subscribe<ClusterEvent.IMemberEvent>(Self);
        Receive<object>(_ => owner.Process.IsDead, _ => { });
        Receive<DeadLetter>(letter => shared.Traffic.OnDeadLetter(owner.Name, letter));
        Receive<ClusterEvent.IMemberEvent>(change => shared.OnMemberEvent(Cluster.Get(Context.System), change));
    }
}
