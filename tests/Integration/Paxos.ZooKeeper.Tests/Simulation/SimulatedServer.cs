using System.Net;
using Akka.Event;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Monitoring;
using Paxos.Actors.Platforms;
using Paxos.Protocol;
using Paxos.Scenarios.Invariants;
using Paxos.Verification.Simulation;
using Paxos.ZooKeeper.Server;
using Paxos.ZooKeeper.Tree;

namespace Paxos.ZooKeeper.Tests.Simulation;

/// <summary>Runs ZooKeeper's server on a simulated node. Each process of the node has a server of its own.</summary>
internal sealed class SimulatedServer(SimulatedNode node, LogSimulation world)
{
    // In production, a tick has 20 rounds of heartbeats. Here it has 8, so that sessions expire within a storm.
    public const int TickMs = 400;
    private const int RoundUs = TickMs * 1000 / 8;

    // A storm has few clients, and they pause between requests. With these settings, their writes still wait for each other.
    private static readonly ZooKeeperOptions Options = new()
    {
        Tick = TimeSpan.FromMilliseconds(TickMs),
        GroupCommitMinWrites = 2,
        GroupCommitMaxDelay = TimeSpan.FromMilliseconds(50),
    };

    private readonly Dictionary<NodeId, long> heardUs = [];
    private (ZooKeeperServer Server, SimulatedMachine Machine)? process;
    private Task round = Task.CompletedTask;

    public SimulatedNode Node => node;

    /// <summary>The newest copy of the tree on this node.</summary>
    public ReplicatedTree Tree { get; set; } = null!;

    public void Begin() => node.At(world.Schedule.NowUs + world.Random.Next(RoundUs), Round);

    /// <summary>Null: no process listens.</summary>
    /// <param name="hello">The client's first frame.</param>
    public SimulatedLink? Connect(SimulatedZooKeeperClient client, byte[] hello)
    {
        if (process is not var (server, machine) || !machine.IsRunning)
            return null;
        var link = new SimulatedLink(machine, client, world);
        link.Start(() => ServeAsync(server, link, hello));
        return link;
    }

    private async Task ServeAsync(ZooKeeperServer server, SimulatedLink link, byte[] hello)
    {
        try
        {
            await server.ServeAsync(link, hello).ConfigureAwait(false);
        }
        catch (Exception e) when (e is ObjectDisposedException or PaxosException and not CommandFailedException)
        {
            // The client must try another server.
        }
        catch (Exception e)
        {
            OnBug(e);
        }
        link.Close();
    }

    private void Round()
    {
        node.At(world.Schedule.NowUs + RoundUs, Round);
        if (node.Front is null)
            return;
        if (process?.Machine.IsRunning != true)
        {
            var machine = new SimulatedMachine(node, () => Tree, world);
            var serverLog = new ServerLog(new BugLog(OnBug));
            var time = new VirtualTime(() => (long)node.Now.MonotonicMs, (delay, fire) =>
            {
                world.Marks.Hit(true, StormMarks.WriteWaited);
                node.At(world.Schedule.NowUs + (long)delay.TotalMicroseconds, () => machine.Soon(fire));
            });
            // The passwords of sessions change the size of a snapshot, and so the number of its chunks.
            var platform = new Platform { Time = time, Random = world.Random, FillUnique = world.Random.NextBytes };
            var address = new IPEndPoint(IPAddress.Loopback, 2181);
            var server = new ZooKeeperServer(machine, new Ensemble(Status), Options, address, serverLog, platform);
            (process, round) = ((server, machine), Task.CompletedTask);
        }
        if (round.IsCompleted)
            round = process!.Value.Server.RoundAsync();
    }

    // As the status of a real node, which takes a peer for heard until it has been silent for a tick.
    private NodeStatus Status()
    {
        var configuration = node.Log.InForce;
        var nowUs = world.Schedule.NowUs;
        foreach (var voter in configuration.Voters.Where(voter => voter == node.Self || node.Connectivity.Hears(voter.Id)))
            heardUs[voter.Id] = nowUs;
        var heard = configuration.Voters.Count(voter => heardUs.TryGetValue(voter.Id, out var at) && nowUs - at < TickMs * 1000);
        var isConnected = heard >= Math.Max(configuration.Rule.Phase1, configuration.Rule.Phase2);
        var group = new GroupStatus(
            ZooKeeperSetup.Name, isConnected, [.. configuration.Voters.Select(Describe)], [.. configuration.Learners.Select(Describe)])
        {
            Leader = node.Leader == default || (node.Leads && !isConnected) ? null : node.Leader,
        };
        return new NodeStatus("", node.Id, node.Self.Incarnation, NodeState.Running, null, [group], []);
    }

    private static MemberStatus Describe(Member member) => new(member.Id, member.Incarnation, $"{member.Id}:4053", null);

    private void OnBug(Exception bug) => world.Invariants.Break(LogInvariant.Progress, $"a bug in the server of {node.Id}: {bug}");

    private sealed class BugLog(Action<Exception> found) : LoggingAdapterBase(DefaultLogMessageFormatter.Instance)
    {
        public override bool IsDebugEnabled => false;

        public override bool IsInfoEnabled => false;

        public override bool IsWarningEnabled => false;

        public override bool IsErrorEnabled => true;

        protected override void NotifyLog(LogLevel logLevel, object message, Exception? cause = null)
        {
            if (cause is not null)
                found(cause);
        }
    }
}
