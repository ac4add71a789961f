using Akka.Actor;
using Paxos.Coordination;

namespace Paxos.Samples.Cluster;

/// <summary>An entity of the shards: each customer exists on one node of the cluster. The customers of a shard share its lease.</summary>
internal sealed class Customer : UntypedActor
{
    public const string TypeName = "customers";

    private readonly IFencedStore store;
    private readonly string writer;
    private readonly string shard = Context.Parent.Path.Name;
    private readonly PaxosLease lease;

    public Customer(IFencedStore store, string writer)
    {
        (this.store, this.writer) = (store, writer);
        lease = PaxosLease.OfShard(Context.System, TypeName, shard);
    }

    protected override void OnReceive(object message)
    {
        if (lease.FencingToken is { } token)
            store.Write($"{TypeName}/{shard}", token, writer);
    }
}
