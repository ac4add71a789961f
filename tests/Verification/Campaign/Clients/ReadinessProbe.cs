using Paxos.Actors;
using Paxos.Actors.Exceptions;
using Paxos.Scenarios.Invariants;

namespace Paxos.Verification.Campaign;

/// <summary>Checks that ready means serving: in a calm, a read succeeds at a node that is ready for as long as the read takes.</summary>
internal sealed class ReadinessProbe(World world)
{
    public async Task ProbeAsync(Client client, PaxosExtension node)
    {
        var (calm, status) = (world.Calm, node.Status);
        world.Count(Rare.BehindNotReady, status.Missing?.Contains("catching up", StringComparison.Ordinal) == true);
        if (calm is null || !status.IsReady)
            return;
        var read = node.Registers.RangeAsync("none/");
        var wasReady = true;
        while (await Task.WhenAny(read, client.DelayAsync(0.05, 0.05)) != read)
            wasReady &= node.Status.IsReady;
        try
        {
            await read;
            world.Count(Rare.ServedWhileReady);
        }
        catch (NotAppliedException e)
        {
            world.Require(
                !wasReady || !node.Status.IsReady || !world.IsCalmSince(calm),
                LogInvariant.Progress,
                () => $"{client.Name} was ready during a whole read, but the read has failed: {e.Message}");
        }
    }
}
