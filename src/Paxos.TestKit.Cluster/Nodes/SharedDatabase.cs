using Akka.Actor;
using Akka.Persistence;
using Akka.Serialization;

namespace Paxos.TestKit.AkkaCluster;

/// <summary>The events and snapshots of all nodes. It survives their crashes, and no partition cuts it off.</summary>
internal sealed class SharedDatabase
{
    private static readonly TimeSpan Latency = TimeSpan.FromMilliseconds(1);

    private readonly Dictionary<(string Plugin, string PersistenceId), Entity> entities = [];

    /// <summary>Returns the rows of a persistence id when a request has reached the database.</summary>
    /// <remarks>The request waits while its process is paused, so the write of a former owner can arrive late.</remarks>
    public static async Task<Entity> ReachAsync(ActorSystem system, string plugin, string persistenceId)
    {
        var (owner, shared) = RealRemoting.Of(system);
        await Task.Delay(Latency, owner.Process.Clock).ConfigureAwait(false);
        var entities = shared.Database.entities;
        return owner.Process.IsDead
            ? throw new OperationCanceledException("The process has died.")
            : entities.GetValueOrDefault((plugin, persistenceId)) ?? (entities[(plugin, persistenceId)] = new Entity());
    }

    internal sealed class Entity
    {
        /// <summary>Each event has a <see cref="Stored"/> as its payload.</summary>
        public List<IPersistentRepresentation> Events { get; } = [];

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
