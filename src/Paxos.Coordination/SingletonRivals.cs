using Akka.Actor;
using Akka.Cluster;
using Akka.Coordination;
using Akka.Event;
using Paxos.Actors.Exceptions;
using Paxos.Protocol.Leases;

namespace Paxos.Coordination;

/// <summary>Warns once if a singleton waits for the lease of another singleton with the same name.</summary>
/// <remarks>
/// Akka.Cluster names the lease after the singleton, but not after its role. In one role, a node asks for the lease only when the holder
/// is leaving or gone. So a holder that stays up, and has other roles, runs another singleton.
/// </remarks>
internal sealed class SingletonRivals(ActorSystem system, LeaseSettings settings, ILoggingAdapter log)
{
    private string? suspect;
    private bool hasWarned;

    public static bool Concerns(ActorSystem system, LeaseSettings settings) =>
        system.Settings.HasCluster && settings.LeaseName.StartsWith($"{system.Name}-singleton-", StringComparison.Ordinal);

    /// <summary>Called after each refusal. Calls must not overlap.</summary>
    public async Task OnRefusedAsync(Func<Task<LeaseState>> read)
    {
        var cluster = Cluster.Get(system);
        var others = cluster.State.Members.Except(cluster.State.Unreachable)
            .Where(member => member.Status == MemberStatus.Up && !member.Roles.SetEquals(cluster.SelfRoles))
            .ToList();
        var owner = hasWarned || others.Count == 0 ? null : await OwnerAsync(read).ConfigureAwait(false);
        var holder = others.Find(member => member.Address.HostPort() == owner);
        // In a hand-over, the first refusal may come before the news that the holder is leaving.
        if (holder is not null && owner == suspect)
        {
            hasWarned = true;
            log.Warning(
                "Lease {0}: this singleton does not start, because {1} with the roles [{2}] holds its lease, and this node has the roles "
                + "[{3}]. Singletons and shard regions with the same name share one lease, even in different roles. Give each role its "
                + "own name.",
                settings.LeaseName, owner, string.Join(", ", holder.Roles.Order()), string.Join(", ", cluster.SelfRoles.Order()));
        }
        suspect = holder is null ? null : owner;
    }

    // The refusal stands, whatever happens to this read.
    private static async Task<string?> OwnerAsync(Func<Task<LeaseState>> read)
    {
        try
        {
            return (await read().ConfigureAwait(false)).Owner;
        }
        catch (Exception e) when (e is PaxosException or OperationCanceledException)
        {
            return null;
        }
    }
}
