using Akka.Actor;
using Akka.Cluster;
using Paxos.Remoting;

namespace Paxos.Actors.Members;

/// <summary>Reports that Akka.Cluster has downed this node.</summary>
/// <remarks>If the shutdown began before the downing, its <c>ShutdownReason</c> does not show the downing.</remarks>
internal sealed class DowningWatch(TaskCompletionSource downed) : UntypedActor
{
    private readonly Cluster cluster = Cluster.Get(Context.System);

    public static Props Props(TaskCompletionSource downed) =>
        LocalProps.Create(() => new DowningWatch(downed));

    protected override void PreStart() => cluster.Subscribe(Self, ClusterEvent.InitialStateAsEvents, typeof(ClusterEvent.MemberDowned));

    protected override void OnReceive(object message)
    {
        if (message is ClusterEvent.MemberDowned { Member: var member } && member.UniqueAddress.Equals(cluster.SelfUniqueAddress))
            downed.TrySetResult();
    }
}
