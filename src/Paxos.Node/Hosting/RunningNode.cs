using System.Net.Sockets;
using Akka.Actor;
using Akka.Event;
using Paxos.Actors;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Monitoring;
using Paxos.Actors.Settings;
using Paxos.Actors.Users;
using Paxos.Node.Http;
using Paxos.Remoting.Security;
using Paxos.ZooKeeper;

namespace Paxos.Node.Hosting;

/// <summary>Starts the actor system, Paxos and the HTTP server, and stops them in the reverse order.</summary>
internal sealed class RunningNode : IAsyncDisposable
{
    private readonly ActorSystem system;
    private readonly PaxosExtension paxos;
    private readonly HttpServer http;

    private RunningNode(ActorSystem system, PaxosExtension paxos, HttpServer http)
    {
        this.system = system;
        this.paxos = paxos;
        this.http = http;
    }

    public NodeStatus Status => paxos.Status;

    public Task Ended => system.WhenTerminated;

    /// <summary>Completes when the other nodes accept no more messages from this process.</summary>
    public Task Quarantined => paxos.WhenQuarantined;

    public bool IsNew => paxos.IsNew;

    public bool StartsOver => paxos.StartsOver;

    /// <exception cref="UsageException">
    /// An address is in use, a setting is wrong, or the data directory belongs to another node or process.
    /// </exception>
    public static async Task<RunningNode> StartAsync(NodeConfiguration configuration)
    {
        try
        {
            return await StartAllAsync(configuration);
        }
        catch (Exception e) when (Innermost(e) is PaxosConfigurationException wrong)
        {
            throw new UsageException(wrong.Message);
        }
    }

    private static async Task<RunningNode> StartAllAsync(NodeConfiguration configuration)
    {
        var zooKeeper = ZooKeeperOptions.Read(configuration.Akka);
        var admin = zooKeeper is null ? null : new ZooKeeperAdmin();
        var users = configuration.Settings.HasHttpUsers ? new UserDirectory(configuration.Settings.UsersKnownFor, TimeProvider.System) : null;
        var setup = zooKeeper is null ? PaxosSetup.Empty : PaxosSetup.Empty.WithZooKeeper(zooKeeper, admin);
        var system = StartSystem(configuration, users is null ? setup : setup.WithUsers(users));
        try
        {
            var paxos = PaxosExtension.For(system);
            var activity = new RecentActivity(paxos.Calls, TimeProvider.System);
            system.ActorOf(ActivityActor.Props(activity));
            await paxos.ListeningAsync();
            var log = Logging.GetLogger(system, typeof(HttpServer));
            OpenPort.Check(configuration.Settings, configuration.OpenHttp, log);
            var http = await HttpServer.StartAsync(new HttpSetup(configuration.Http, new NodeDecisions(paxos), paxos.Registers, LogBug)
            {
                Members = paxos.Members,
                Lists = paxos,
                ZooKeeper = admin,
                Activity = activity,
                // The command answers a quarantine and a replaced disk itself, and a probe must not kill it meanwhile.
                WhyRestartIsNeeded = () => paxos.WhenQuarantined.IsCompleted ? null : paxos.WhyRestartIsNeeded,
                AcceptResults = paxos.AcceptResultsAsync,
                Backup = paxos.BackupAsync,
                LastCopy = paxos.BackupLastCopyAsync,
                Users = users,
                Https = configuration.IsHttps ? ServerCertificates.Of("HTTPS", system, log) : null,
                Hosts = configuration.HttpHosts,
                Limits = configuration.Settings.HttpLimits,
                Counts = paxos.Ports,
                Warn = warning => log.Warning("{0}", warning),
                Audit = line => log.Info("{0}", line),
            });
            return new RunningNode(system, paxos, http);

            void LogBug(Exception bug) => log.Error(bug, "An HTTP request failed because of a bug in the node: {0}", bug);
        }
        catch
        {
            await system.Terminate();
            throw;
        }
    }

    public async ValueTask DisposeAsync()
    {
        await http.DisposeAsync();
        await CoordinatedShutdown.Get(system).Run(CoordinatedShutdown.ActorSystemTerminateReason.Instance);
    }

    private static ActorSystem StartSystem(NodeConfiguration configuration, PaxosSetup setup)
    {
        try
        {
            // With a setup, Akka also reads app.config, and then ignores it. That takes 50 ms of CPU time.
            return setup == PaxosSetup.Empty
                ? ActorSystem.Create(NodeConfiguration.SystemName, configuration.Akka)
                : ActorSystem.Create(NodeConfiguration.SystemName, BootstrapSetup.Create().WithConfig(configuration.Akka).And(setup));
        }
        catch (AggregateException e) when (Innermost(e) is SocketException socket)
        {
            throw new UsageException(socket.SocketErrorCode == SocketError.AddressAlreadyInUse
                ? $"The address {configuration.Remoting} is in use, but this node needs it for the other nodes. Stop the program that uses it, or choose another address with --bind."
                : $"This node cannot listen on {configuration.Remoting} for the other nodes: {socket.Message}. If they reach it at an address that this machine does not have, set the machine's own address with --bind.");
        }
        // Akka reads its settings when it starts, and has no exception type for wrong ones.
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            throw new UsageException($"The actor system does not start. Probably a setting in akka {{ }} is wrong: {Innermost(e).Message}");
        }
    }

    private static Exception Innermost(Exception e)
    {
        while (e is not PaxosConfigurationException && e.InnerException is { } inner)
            e = inner;
        return e;
    }
}
