using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using Paxos.Actors.Roles;
using Paxos.Actors.State;
using Paxos.Actors.Storage;
using Paxos.Actors.Wire;
using Paxos.Protocol;
using Paxos.Protocol.Membership;

namespace Paxos.Actors.Members;

/// <summary>Puts this node's facts into its heartbeats, and publishes the facts from the heartbeats of its peers.</summary>
internal sealed class HeartbeatFacts(
    NodeContext node, DataDirectory directory, Formation formation, PeerKnowledge peers, IActorRef endpoint)
{
    private readonly PeerAddresses whereabouts = peers.Addresses;

    private PeerBoard Peers => node.Board.Peers;

    private StoreWitness Witness => node.Board.Decisions.Witness;

    /// <summary>Measures the facts that no other actor keeps current. Call it before each round of heartbeats.</summary>
    public void Refresh(ILoggingAdapter log)
    {
        node.Board.Disk.Measure(log);
        node.Status.Votes.Observe();
    }

    public Heartbeat HeartbeatFor(NodeId peer, Hello hello) => new(
        peers.Shapes.IsRefusing ? hello with { IsApplicant = false } : hello,
        node.Settings.HttpAddress,
        node.Settings.KeyLayout,
        node.Settings.Self.Address,
        Peers.RecentAddresses,
        formation.OpenEpochFor(peer, node.Board.Decisions.OpenEpoch),
        whereabouts.AddressOf(peer),
        whereabouts.ReachedBy(peer),
        directory.Protocols,
        node.Settings.QuotaBytes,
        IsLagging: node.Settings.Healing is not null && node.Board.IsLaggingLearner(formation.Current),
        MemoryBytes: node.Settings.Buffers.Budget.TotalBytes,
        StoredThrough: node.Board.Decisions.Known?.Marked,
        RoomBytes: node.Board.Disk.RoomBytes,
        Removed: formation.Stranger(peer) is { } stranger && node.Board.History.Removed.Contains(stranger)
            ? stranger.Incarnation
            : null,
        AssumedSettings: directory.AssumedSettings.Content,
        Obstacle: node.Board.StoreObstacle,
        BypassesQuarantines: node.Remote?.BypassesQuarantines == true,
        IsUnready: node.Board.IsUnready,
        IsPreferred: Peers.Preferred.Includes(node.Self.Id),
        Cursor: formation.Newest?.FindOrEvicted(peer) is { } member && node.Board.Decisions.Known is { } known
            ? new(member, known.State.CursorOf(member))
            : null,
        Announced: directory.PeerStores.Of(peer),
        Begun: node.Board.Logs.Begun.ToImmutableArray(),
        Shapes: hello.IsOpen && peers.Senders.MayBeNew(peer) ? node.Shapes?.Content ?? default : default);

    public void Publish(Member from, Heartbeat heartbeat)
    {
        node.Board.Quota.OfVoters.Hear(from, heartbeat.QuotaBytes);
        Peers.MemoryOfVoters.Hear(from, heartbeat.MemoryBytes);
        node.Board.Disk.Hear(from.Id, heartbeat.RoomBytes);
        Peers.Preferred.Hear(from.Id, heartbeat.IsPreferred);
        // Last, so that a reader who finds the heartbeat also finds the room of its disk.
        Peers.PublishHeartbeat(new PeerHeartbeat(from, heartbeat.Address, heartbeat.Http, heartbeat.OpenEpoch)
        {
            IsLagging = heartbeat.IsLagging,
            IsUnready = heartbeat.IsUnready,
            Groups = heartbeat.Protocols?.Keys ?? [],
            Begun = [.. heartbeat.Begun.Union(Peers.LastOf(from)?.Begun ?? [])],
            Obstacle = heartbeat.Obstacle,
            Stored = heartbeat.StoredThrough is { } position ? new(from, position) : Peers.LastOf(from.Id)?.Stored,
        });
    }

    public void CompareStores(Member from, Heartbeat heartbeat)
    {
        if (heartbeat.StoredThrough is { } position && formation.Newest?.Voters.Contains(from) == true)
            directory.PeerStores.Hear(from, heartbeat.Hello.Process, position);
        // A peer at a new address may belong to a copy of the cluster, so it says nothing about this store.
        var hasMoved = whereabouts.HasMoved(from.Id, heartbeat.Address);
        if (hasMoved || heartbeat.Announced?.Source == node.Self)
            Witness.HearAnnouncement(from, hasMoved ? 0 : heartbeat.Announced!.Value.Before(node.Process));
        if (hasMoved || heartbeat.Cursor?.Source == node.Self)
            Witness.HearCursor(from, hasMoved ? 0 : heartbeat.Cursor!.Value.Position);
        if (Witness.Shortfall is not null)
            endpoint.Tell(new StoreIsOlder());
    }
}
