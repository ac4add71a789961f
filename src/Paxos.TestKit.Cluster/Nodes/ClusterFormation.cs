using Akka.Actor;
using Akka.Cluster;
using Paxos.TestKit.Runtime;

namespace Paxos.TestKit.AkkaCluster.Nodes;

/// <summary>Lets each new process join the Akka.Cluster that exists, or form one if no process is a member.</summary>
/// <remarks>
/// A fixed list of seed nodes would not do. If its first node restarts during a partition, it forms a second cluster, which never merges
/// with the first one. This class knows all processes, like a discovery service.
/// </remarks>
internal sealed class ClusterFormation
{
    private static readonly TimeSpan FirstAttemptAfter = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan RetryAfter = TimeSpan.FromSeconds(1);

    // The failure detector needs about this much more than the acceptable pause.
    private static readonly TimeSpan Suspicion = TimeSpan.FromSeconds(1);

    private readonly List<(VirtualProcess Process, Cluster Cluster)> nodes = [];
    private readonly HashSet<UniqueAddress> removed = [];

    /// <inheritdoc cref="IRealRemoting.Takeover"/>
    public TimeSpan Takeover { get; private set; }

    public static bool AreUp(IEnumerable<ActorSystem> systems)
    {
        List<Cluster> all = [.. systems.Where(system => system.Settings.HasCluster).Select(Cluster.Get)];
        return all.TrueForAll(viewer => !viewer.IsTerminated && all.TrueForAll(other => Sees(viewer.State, other.SelfUniqueAddress)));

        static bool Sees(ClusterEvent.CurrentClusterState view, UniqueAddress node) =>
            view.Members.Except(view.Unreachable).Any(member => member.Status == MemberStatus.Up && member.UniqueAddress.Equals(node));
    }

    public static string Describe(ActorSystem system)
    {
        if (!system.Settings.HasCluster)
            return "";
        var view = Cluster.Get(system).State;
        var members = view.Members.Select(it => $"{it.Address.Host} {it.Status}{(view.Unreachable.Contains(it) ? " (unreachable)" : "")}");
        return $"\n   Akka.Cluster: {string.Join(", ", members.DefaultIfEmpty("not joined"))}";
    }

    public IReadOnlyList<string> Removed() =>
        [.. nodes.Where(node => !node.Process.IsDead && IsRemoved(node.Cluster)).Select(node => node.Process.Name)];

    public IReadOnlyList<string> Strays() =>
    [
        .. Removed(),
        .. nodes.Where(node => !node.Process.IsDead && !IsRemoved(node.Cluster))
            .GroupBy(node => string.Join(' ', node.Cluster.State.Members.Select(member => member.UniqueAddress)))
            .OrderByDescending(sameView => sameView.Count())
            .Skip(1)
            .SelectMany(sameView => sameView.Select(node => node.Process.Name)),
    ];

    public void OnStarted(VirtualSystem system)
    {
        if (!system.System.Settings.HasCluster)
            return;
        var (cluster, config) = (Cluster.Get(system.System), system.System.Settings.Config.GetConfig("akka.cluster"));
        Takeover = config.GetTimeSpan("failure-detector.heartbeat-interval")
            + config.GetTimeSpan("failure-detector.acceptable-heartbeat-pause") + Suspicion
            + config.GetTimeSpan("split-brain-resolver.stable-after") + cluster.DowningProvider.DownRemovalMargin;
        nodes.RemoveAll(node => node.Process.IsDead);
        nodes.Add((system.Process, cluster));
        system.Process.Clock.After(FirstAttemptAfter, () => Join(system.Process, cluster, attempt: 0));
    }

    public void OnMemberEvent(Cluster viewer, ClusterEvent.IMemberEvent change)
    {
        // A node that continues alone after its removal reports all others as removed, and so does one that shuts down.
        if (change is ClusterEvent.MemberRemoved { PreviousStatus: MemberStatus.Down } && !IsRemoved(viewer) && !viewer.IsTerminated)
            removed.Add(change.Member.UniqueAddress);
    }

    private bool IsRemoved(Cluster node) => removed.Contains(node.SelfUniqueAddress);

    private void Join(VirtualProcess process, Cluster cluster, int attempt)
    {
        if (process.IsDead || cluster.IsTerminated || !cluster.State.Members.IsEmpty)
            return;
        var running = nodes.FindAll(node => !node.Process.IsDead && !node.Cluster.IsTerminated);
        var members = running.FindAll(node => !node.Cluster.State.Members.IsEmpty);
        // Each retry joins through the next member, because a fault may make a member unreachable.
        if (members.Count > 0)
            cluster.Join(members[attempt % members.Count].Cluster.SelfAddress);
        else if (running[0].Cluster == cluster)
            cluster.Join(cluster.SelfAddress);
        // The first node needs no time to form the cluster.
        var pause = members.Count == 0 && attempt == 0 ? FirstAttemptAfter : RetryAfter;
        process.Clock.After(pause, () => Join(process, cluster, attempt + 1));
    }
}
