using System.Collections.Immutable;
using Akka.Actor;
using Akka.Configuration;
using Akka.DistributedData.Durable;

namespace Paxos.TestKit.AkkaCluster.Nodes;

/// <summary>Stands in for the LMDB files of DistributedData. The keys of a machine survive its restarts.</summary>
internal sealed class DurableKeys : ReceiveActor
{
    /// <param name="config">Akka.NET passes it to every store.</param>
    public DurableKeys(Config config)
    {
        _ = config;
        var system = Context.System;
        var (owner, shared) = RealRemoting.Of(system);
        var place = (owner.Name, Self.Path.ToStringWithoutAddress());
        var keys = shared.DurableKeys.GetValueOrDefault(place) ?? (shared.DurableKeys[place] = new(StringComparer.Ordinal));
        Receive<LoadAll>(_ =>
        {
            if (keys.Count > 0)
                Sender.Tell(new LoadData(keys.ToImmutableDictionary(key => key.Key, key => (DurableDataEnvelope)key.Value.In(system))));
            Sender.Tell(LoadAllCompleted.Instance);
        });
        Receive<Store>(_ => !owner.Process.IsDead, store =>
        {
            keys[store.Key] = Stored.Of(system, store.Data);
            store.Reply?.ReplyTo.Tell(store.Reply.SuccessMessage);
        });
    }
}
