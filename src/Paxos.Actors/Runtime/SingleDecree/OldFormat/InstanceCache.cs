using Akka.Actor;
using Paxos.Actors.Roles;
using Paxos.Actors.Settings;

namespace Paxos.Actors.SingleDecree;

/// <summary>Orders the loaded instances by their last use, and names the one to unload if a limit is exceeded.</summary>
internal sealed class InstanceCache(PaxosSettings settings)
{
    // The least recently used instance comes first.
    private readonly LinkedList<CachedRole> loaded = [];
    private long loadedBytes;

    public CachedRole? OverCountLimit => loaded.Count > settings.MaxLoaded ? loaded.First!.Value : null;

    /// <summary>The last instance stays, whatever its size.</summary>
    public CachedRole? OverByteLimit => loadedBytes > settings.Buffers.DecisionsLoaded && loaded.Count > 1 ? loaded.First!.Value : null;

    public static bool Contains(CachedRole role) => role.Place.List is not null;

    public CachedRole? IdleAt(TimeSpan now) =>
        loaded.First is { Value: var oldest } && now - oldest.LastUsed >= settings.IdleAfter ? oldest : null;

    public void Add(CachedRole role)
    {
        if (!Contains(role))
            loaded.AddLast(role.Place);
    }

    public void Touch(CachedRole role, TimeSpan now)
    {
        role.LastUsed = now;
        if (!Contains(role))
            return;
        loaded.Remove(role.Place);
        loaded.AddLast(role.Place);
    }

    public void Resize(CachedRole role, int bytes)
    {
        loadedBytes += bytes - role.Bytes;
        role.Bytes = bytes;
    }

    public void Remove(CachedRole role)
    {
        loaded.Remove(role.Place);
        Resize(role, 0);
    }
}

/// <summary>One role under the <see cref="OldFormatSupervisor"/>. It outlives the restarts of its actor.</summary>
internal sealed class CachedRole
{
    public CachedRole((string Role, string Name) key, PaxosSettings settings)
    {
        Key = key;
        Restarts = new RestartDelay(settings);
        Place = new LinkedListNode<CachedRole>(this);
    }

    public (string Role, string Name) Key { get; }

    public LinkedListNode<CachedRole> Place { get; }

    public IActorRef Child { get; set; } = ActorRefs.Nobody;

    public ChildState State { get; set; }

    public Queue<(object Message, IActorRef Sender)> Held { get; } = new();

    public TimeSpan LastUsed { get; set; }

    /// <summary>The size of the instance's value.</summary>
    public int Bytes { get; set; }

    public RestartDelay Restarts { get; }
}

internal enum ChildState
{
    Up,
    Unloading,
    Down,
}
