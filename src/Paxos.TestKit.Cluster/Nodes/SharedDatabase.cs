using Akka.Actor;
using Akka.Persistence;
using Akka.Serialization;
using Paxos.TestKit.Clusters;

namespace Paxos.TestKit.AkkaCluster.Nodes;

/// <summary>The events or snapshots of one plugin, for all nodes. They survive crashes, and no partition cuts them off.</summary>
internal sealed class SharedDatabase
{
    private readonly Dictionary<string, Entity> entities = [];

    /// <summary>The events of all ids in the order of their commits. The offset of an event is its index plus 1. Null: deleted.</summary>
    public List<Row?> Rows { get; } = [];

    public Entity this[string persistenceId] => entities.GetValueOrDefault(persistenceId) ?? (entities[persistenceId] = new Entity());

    /// <inheritdoc cref="SharedStore.RunAsync"/>
    public static Task<T> RunAsync<T>(
        ActorSystem system, string plugin, string id, Func<SharedDatabase, T> work, IReadOnlyList<object>? written = null)
    {
        var (owner, shared) = RealRemoting.Of(system);
        var database = shared.Databases.GetValueOrDefault(plugin) ?? (shared.Databases[plugin] = new SharedDatabase());
        return shared.Cluster.Store.RunAsync(new StoreRequest(owner.Process, id, written ?? []), () => work(database));
    }

    /// <param name="Event">Has a <see cref="Stored"/> as its payload.</param>
    internal sealed record Row(IPersistentRepresentation Event, string[] Tags, int Offset = 0)
    {
        public IPersistentRepresentation In(ActorSystem system) => Event.WithPayload(((Stored)Event.Payload).In(system));
    }

    internal sealed class Entity
    {
        public List<Row> Events { get; } = [];

        /// <summary>It stays when the events are deleted.</summary>
        public long HighestSequenceNr { get; set; }

        public List<(SnapshotMetadata Metadata, Stored State)> Snapshots { get; } = [];
    }
}

/// <summary>An object in serialized form, so that a spec finds what cannot be stored, and no two nodes share an instance.</summary>
internal sealed record Stored(byte[] Bytes, int Serializer, string Manifest)
{
    public static Stored Of(ActorSystem system, object value)
    {
        var serializer = system.Serialization.FindSerializerFor(value);
        return new Stored(system.Serialization.Serialize(value), serializer.Identifier, Serialization.ManifestFor(serializer, value));
    }

    public object In(ActorSystem system) => system.Serialization.Deserialize(Bytes, Serializer, Manifest);
}
