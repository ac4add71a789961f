using Paxos.Protocol.Log;

namespace Paxos.Verification.Simulation;

/// <summary>
/// Faults that outlast idempotency keys or sessions. No other fault happens meanwhile, because the log forgets them only if few slots are
/// written.
/// </summary>
internal sealed class LongFaults(LogSimulation world)
{
    public const string LeaderForgotten = "a leader was cut off until idempotency keys were forgotten";
    public const string QuorumLost = "no node heard another for longer than a session lasts";

    // By this time, a leader that is cut off refuses commands. After late answers, it waits for up to 17 heartbeats.
    private const long NoticedAfterUs = 1_000_000;

    // The node that all apps call. Null: they call any node.
    public SimulatedNode? Called { get; private set; }

    /// <summary>True while apps only retry old calls.</summary>
    public bool IsQuiet { get; private set; }

    public bool IsUnderWay { get; private set; }

    private LogSettings Settings => world.Options.Sessions;

    /// <summary>
    /// Cuts the leader off with commands that cannot be chosen, while their clients retry at a successor. After the log has forgotten the
    /// idempotency keys, the successor crashes, and the old leader returns with its entries.
    /// </summary>
    public void ForgetLeader()
    {
        if (world.Nodes.Find(node => node.Leads) is not { } leader)
            return;
        Begin(LeaderForgotten);
        world.Network.Unreachable = node => node == leader.Id;
        Called = leader;
        After(NoticedAfterUs, () => (Called, IsQuiet) = (null, true));
        After(NoticedAfterUs + Us(world.Options.CallWithin) + Us(Settings.IdempotencyKeep), () =>
        {
            IsQuiet = false;
            // New writes advance the log's time, so that the keys expire.
            After(world.Random.Next(20_000, 100_000), () =>
            {
                End();
                if (world.Nodes.Find(node => node.Leads && node != leader) is not { } successor)
                    return;
                successor.Crash();
                world.Schedule.In(Us(world.Options.CallWithin), successor.Start);
            });
        });
    }

    public void LoseQuorum()
    {
        if (world.Invariants.Newest.Voters.Length == 1)
            return;
        Begin(QuorumLost);
        // A paused node would not notice.
        world.Nodes.ForEach(node => node.Resume());
        world.Network.Unreachable = _ => true;
        var since = world.Schedule.NowUs;
        After(Us(Settings.SessionTimeout) + NoticedAfterUs + world.Random.Next(500_000), () =>
        {
            if (world.Invariants.Newest.Voters.Length > 1)
                world.Invariants.QuorumWasLost(since + NoticedAfterUs, world.Schedule.NowUs);
            End();
        });
    }

    public void End()
    {
        world.Network.Unreachable = null;
        (IsUnderWay, Called, IsQuiet) = (false, null, false);
    }

    private void Begin(string what)
    {
        IsUnderWay = true;
        world.Trace($"fault: {what}");
        world.Marks.Hit(what);
    }

    private void After(long us, Action what) => world.Schedule.In(us, () =>
    {
        if (IsUnderWay)
            what();
    });

    private static long Us(TimeSpan time) => (long)time.TotalMicroseconds;
}
