using Paxos.Protocol.Leases;
using Paxos.Protocol.Log;

namespace Paxos.Verification.Simulation;

/// <summary>An admin who ends leases by their tokens, through any node. A token may be outdated when the log applies the command.</summary>
internal sealed class LeaseAdmin(LeaseChecker checker, LogSimulation world)
{
    private const int MaxPauseUs = 3_000_000;

    public void Begin() => world.Schedule.In(world.Random.Next(MaxPauseUs), End);

    private void End()
    {
        if (world.IsCalm)
            return;
        Begin();
        var held = checker.Holders.Where(lease => lease.Value.Token > 0).OrderBy(lease => lease.Key, StringComparer.Ordinal).ToList();
        var up = world.Nodes.FindAll(node => node.Front is not null && node.Replica?.Rules >= LogRules.Oldest);
        if (held.Count == 0 || up.Count == 0)
            return;
        var ((name, holder), called) = (held[world.Random.Next(held.Count)], up[world.Random.Next(up.Count)]);
        world.Trace($"an admin ends lease '{name}' with token {holder.Token}");
        var command = CheckedLeases.Encode(new LeaseCommand.End(name, holder.Token));
        called.At(world.Schedule.NowUs, () => called.Front?.Submit(command, null, (_, _) => { }));
    }
}
