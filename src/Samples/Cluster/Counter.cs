using Akka.Actor;
using Paxos.Coordination;

namespace Paxos.Samples.Cluster;

/// <summary>A cluster singleton: it runs on one node of the cluster, and writes ten times a second.</summary>
internal sealed class Counter : UntypedActor, IWithTimers
{
    public const string Name = "counter";

    private readonly IFencedStore store;
    private readonly string writer;
    private readonly PaxosLease lease = PaxosLease.OfSingleton(Context);

    public Counter(IFencedStore store, string writer) => (this.store, this.writer) = (store, writer);

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart()
    {
        ClusterNode.Say($"The counter starts here, with the fencing token {lease.FencingToken}.");
        Timers.StartPeriodicTimer(Name, Name, TimeSpan.FromMilliseconds(100));
    }

    protected override void OnReceive(object message)
    {
        // Null: the lease is lost. Akka.NET is about to stop this actor.
        if (lease.FencingToken is { } token && !store.Write(Name, token, writer))
            ClusterNode.Say($"The store refused a write with the old token {token}.");
    }
}
