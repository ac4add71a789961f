using Paxos.Protocol.Log;
using Paxos.Verification.Simulation;
using Paxos.ZooKeeper.Tree;

namespace Paxos.ZooKeeper.Tests.Simulation;

/// <summary>
/// A simulated cluster that serves ZooKeeper's clients: the production server and state machine on the simulated log, in virtual time and
/// on one thread.
/// </summary>
internal sealed class ZooKeeperStorm(LogSimulation world) : ISimulatedService
{
    private static readonly TreeSettings Settings = new(SimulatedServer.TickMs);

    private readonly List<SimulatedServer> servers = [];
    private readonly List<SimulatedZooKeeperClient> clients = [];

    public TreeHistory History { get; } = new(SimulatedZooKeeperClient.Paths, world);

    public IReadOnlyList<SimulatedServer> Servers => servers;

    public bool IsDone => clients.TrueForAll(client => client.HasEnded);

    public static SimulationResult Run(int seed, bool isTraced = false)
    {
        // Otherwise the continuations of the server's tasks would run on other threads.
        SynchronizationContext.SetSynchronizationContext(null);
        return LogSimulation.Run(seed, Draw(seed) with { IsTraced = isTraced }, world => new ZooKeeperStorm(world));
    }

    public IStateMachine CreateMachine(SimulatedNode host)
    {
        var server = servers.Find(each => each.Node == host);
        if (server is null)
        {
            servers.Add(server = new SimulatedServer(host, world));
            server.Begin();
        }
        world.Marks.Hit(clients.Exists(client => client.IsAt(server)), StormMarks.TreeReplaced);
        return new CheckedTree(server.Tree = new ReplicatedTree(Settings), History);
    }

    public void Begin()
    {
        for (var number = 1; number <= 4; number++)
            clients.Add(new SimulatedZooKeeperClient(number, this, world));
        clients.ForEach(client => client.Begin());
    }

    private static SimulationOptions Draw(int seed)
    {
        var drawn = SimulationOptions.DrawWithLeases(seed);
        return drawn with
        {
            LeaseOwners = 0,
            // The half tick that a session gets in addition must be enough for it.
            ClockDrift = drawn.ClockDrift / 10,
            CalmWithin = TimeSpan.FromSeconds(20),
            Log = drawn.Log with { QueueBytes = 20_000 },
            ChunkBytes = 1000,
        };
    }
}
