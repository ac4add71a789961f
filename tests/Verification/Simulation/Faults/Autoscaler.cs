using Paxos.Protocol;
using Paxos.Protocol.Healing;
using Paxos.Scenarios.Invariants;

namespace Paxos.Verification.Simulation;

/// <summary>Starts and destroys the nodes of a cluster that heals itself, and checks what self-healing does. It never changes the members.</summary>
internal sealed class Autoscaler(LogSimulation world)
{
    private const int MaxRunning = 7;
    private const string Exchanged = "a learner took the place of a voter";
    private const string EvictedAlive = "a node was evicted while it ran";
    private const string Returned = "an evicted node was added again";
    private const string Paused = "self-healing was paused";

    public static readonly string[] RareEvents = [Exchanged, EvictedAlive, Returned, Paused];

    private int added;

    /// <summary>True if every node is a member, and no exchange of voters is left half done.</summary>
    public bool IsDone =>
        Current.Healing.Outgoing == default && !Current.Healing.IsPaused && Running.TrueForAll(node => Current.Names(node.Self))
        && Current.Voters.Length == WantedVoters(world.Options);

    private Configuration Current => world.Invariants.Newest;

    private List<SimulatedNode> Running => world.Nodes.FindAll(node => !node.IsLost);

    public static HealingPolicy PolicyOf(SimulationOptions options) => new(
        WantedVoters(options),
        MaxLearners: MaxRunning,
        ReplaceAfter: options.HeartbeatEvery * 4,
        EvictAfter: options.HeartbeatEvery * 8,
        StableAfter: options.HeartbeatEvery * 2,
        SilentAfter: options.HeartbeatEvery * 4);

    private static int WantedVoters(SimulationOptions options) => options.Voters | 1;

    public void Change()
    {
        var node = Running[world.Random.Next(Running.Count)];
        switch (Current.Healing.IsPaused ? 0 : world.Random.Next(8))
        {
            case 0:
                Pause(node, !Current.Healing.IsPaused);
                break;
            case 1 or 2 when Running.Count < MaxRunning:
                StartNode();
                break;
            case 3 or 4:
                world.Administrator.Lose(node.Self);
                break;
            case 5 when world.Administrator.MayLose(node.Self):
                world.Trace($"fault: {node.Id} is gone for good");
                node.Retire();
                StartNode();
                break;
            default:
                node.Crash();
                world.Schedule.In(world.Random.Next(400_000, 2_000_000), node.Start);
                break;
        }
    }

    /// <summary>Called again and again after the last fault.</summary>
    public void Finish()
    {
        // Old copies of disks leave without a successor.
        if (Running.Count < WantedVoters(world.Options))
            StartNode();
        if (Current.Healing.IsPaused)
            Pause(Running[world.Random.Next(Running.Count)], isPaused: false);
    }

    public void Check(Configuration before, Configuration next)
    {
        world.Trace($"self-healing: {next.Healing.Reason}");
        world.Marks.Hit(next.Healing.Outgoing != default, Exchanged);
        world.Marks.Hit(world.Nodes.Exists(node => node.IsUp && before.Names(node.Self) && !next.Names(node.Self)), EvictedAlive);
        world.Marks.Hit(before.Healing.Evicted.Any(next.Names), Returned);
        world.Marks.Hit(next.Healing.IsPaused, Paused);
        var (had, has) = (before.Voters.Length + before.Joining.Count, next.Voters.Length + next.Joining.Count);
        if (has < world.Options.Voters || (has < had && before.Healing.Outgoing == default))
            world.Invariants.Break(LogInvariant.KeepsVoters, $"self-healing has made {next} from {before}");
        if (before.Healing.IsPaused && (has != had || !Administrator.Members(before).ToHashSet().SetEquals(Administrator.Members(next))))
            world.Invariants.Break(LogInvariant.KeepsVoters, $"self-healing was paused, and has made {next} from {before}");
    }

    private static void Pause(SimulatedNode node, bool isPaused)
    {
        if (!node.IsPaused)
            node.Members?.PauseHealing(isPaused);
    }

    private void StartNode() => world.Administrator.Waiting(new NodeId($"n{++added}"));
}
