using Akka.Actor;
using Akka.Cluster;
using Paxos.TestKit.Clusters;
using Paxos.TestKit.Runtime;

namespace Paxos.TestKit.AkkaCluster.Nodes;

/// <summary>Writes downings, and moves of singletons and shards, into the report and the coverage. It needs no log level.</summary>
internal sealed class ClusterChanges(SimulatedCluster cluster)
{
    private const string SingletonManager = "Akka.Cluster.Tools.Singleton.ClusterSingletonManager";

    private readonly HashSet<UniqueAddress> downed = [];
    private readonly Dictionary<string, VirtualProcess> homes = [];

    private Dictionary<ClusterChange, int> Counts => cluster.Spec.ClusterChanges ??= [];

    public void OnMemberEvent(ClusterEvent.IMemberEvent change)
    {
        // A run without any change shows its zeros.
        _ = Counts;
        var (address, name) = (change.Member.UniqueAddress, change.Member.Address.Host!);
        if (change is not ClusterEvent.MemberDowned || !downed.Add(address))
            return;
        var hasRestarted = cluster.Machines[name].Running?.System is { Settings.HasCluster: true } system
            && !Cluster.Get(system).SelfUniqueAddress.Equals(address);
        Report(ClusterChange.Downing, name, $"{(hasRestarted ? "has its previous process" : "is")} downed by Akka.Cluster");
    }

    public void OnActorStart(ActorCell cell)
    {
        var (type, path) = (cell.Props.Type, cell.Self.Path);
        if (type.FullName == "Akka.Cluster.Sharding.Shard")
        {
            OnStart(ClusterChange.ShardMove, $"the shard '{Uri.UnescapeDataString($"{path.Parent.Name}/{path.Name}")}'");
        }
        // The manager has another child of its own, and the coordinators of sharding are singletons below /system.
        else if ((cell.Parent as ActorRefWithCell)?.Underlying.Props.Type is { FullName: SingletonManager } manager
            && type.Namespace != manager.Namespace && path.Elements[0] == "user")
        {
            OnStart(ClusterChange.SingletonMove, $"the singleton '{string.Join('/', path.Parent.Elements.Skip(1))}'");
        }

        void OnStart(ClusterChange move, string what)
        {
            var process = RealRemoting.Of(cell.System).Owner.Process;
            if (process.IsDead)
                return;
            if (homes.TryGetValue(what, out var before) && before != process)
            {
                var from = before.Name == process.Name ? "its previous process" : before.Name;
                Report(move, process.Name, $"takes over {what} from {from}");
            }
            homes[what] = process;
        }
    }

    private void Report(ClusterChange change, string process, string text)
    {
        Counts[change] = Counts.GetValueOrDefault(change) + 1;
        cluster.Spec.OnClusterChange(new RunEvent(VirtualTime.Elapsed, process, null, text));
    }
}
