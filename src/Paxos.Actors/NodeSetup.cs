using Akka.Actor;
using Akka.Event;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Leases;
using Paxos.Actors.Lookups;
using Paxos.Actors.Monitoring;
using Paxos.Actors.Platforms;
using Paxos.Actors.Reports;
using Paxos.Actors.Roles;
using Paxos.Actors.Settings;
using Paxos.Actors.State;
using Paxos.Actors.Storage;
using Paxos.Actors.Transport;
using Paxos.Protocol;
using Paxos.Remoting.Sockets;

namespace Paxos.Actors;

/// <summary>Creates what all actors of a node share, and ties it to the life of the actor system.</summary>
internal static class NodeSetup
{
    public static PaxosSettings ReadSettings(ExtendedActorSystem system)
    {
        var config = system.Settings.Config;
        if (ClusterRole.IsOnlyClient(config))
        {
            throw SettingReader.Wrong(
                "paxos", "cluster-role", $"is '{ClusterRole.In(config)}', which is not in akka.cluster.roles. This node is a client, so use PaxosByRole or PaxosClient");
        }
        var address = system.Provider.DefaultAddress is { Host: { } host, Port: { } port } ? $"{host}:{port}" : null;
        return new PaxosSettings(config.GetConfig("paxos"), address) { Platform = Platform.Of(system) };
    }

    /// <summary>Opens the data directory and the journal. Both are closed when the actor system ends.</summary>
    public static (DataDirectory Directory, NodeContext Node) Open(
        ExtendedActorSystem system, PaxosSettings settings, PaxosSetup setup, PortCounts ports, IShapeRecords shapes)
    {
        var directory = OpenDirectory(settings, setup);
        try
        {
            SingleNodeMark.Apply(settings, directory);
            directory.PrepareSnapshots();
            return (directory, Prepare(system, settings, setup, directory, ports, shapes));
        }
        catch
        {
            Close(settings, directory);
            throw;
        }
    }

    private static void Close(PaxosSettings settings, DataDirectory directory)
    {
        directory.Dispose();
        if (settings.HasTemporaryData)
            CleanUp.Try(() => Directory.Delete(settings.DataDirectory, recursive: true));
    }

    private static DataDirectory OpenDirectory(PaxosSettings settings, PaxosSetup setup)
    {
        try
        {
            return DataDirectory.Open(
                settings.DataDirectory,
                settings.Cluster,
                settings.Node,
                settings.Members.ContainsKey(settings.Node) || settings.Join || settings.AutoJoin,
                registerGroups: settings.KeyLayout,
                protocols: Protocols(settings, setup),
                isBeingFilled: !setup.Succession.IsNone,
                platform: settings.Platform);
        }
        catch (PaxosConfigurationException e) when (e.Data.Contains(DataDirectory.OfOtherCluster))
        {
            throw new PaxosConfigurationException($"{e.Message} {OtherClusterAdvice.For(settings.DataDirectory)}", e);
        }
    }

    // The protocol of each group that this node hosts. All register groups use one protocol.
    private static Dictionary<string, string> Protocols(PaxosSettings settings, PaxosSetup setup)
    {
        List<string> groups = [GroupId.Default.ToString(), .. setup.Machines.Select(machine => machine.Name)];
        if (settings.KeepsLeases)
            groups.Add(LeaseGroup.Name);
        if (settings.GroupsWithProtocol.FirstOrDefault(group => group != LeaseGroup.Name && !groups.Contains(group)) is { } unknown)
        {
            throw SettingReader.Wrong(
                "paxos", $"protocols.{unknown}", $"names a group that this node does not have. Its groups are {string.Join(", ", groups)}");
        }
        return groups.ToDictionary(group => group, group => settings.ProtocolOf(new GroupId(group)));
    }

    private static Notice OrderIsLeft => new(
        "This start has the order to found a cluster (paxos.init), but the node is a member already. Remove the order, and restart the "
        + "node. Otherwise the founders found an empty cluster if their volumes are ever missing.");

    private static Notice NotOpened(string group) => new(
        $"The data directory has the group {group}, but this release of the app does not open it. The node neither votes in that group nor "
        + "includes it in backups, and keeps its files. If you still need the group, start a release and settings that have its state "
        + "machine, under the same name.")
    {
        AlertsFor = TimeSpan.FromDays(1),
    };

    /// <param name="directory">Closed when the actor system ends.</param>
    public static NodeContext Prepare(
        ExtendedActorSystem system,
        PaxosSettings settings,
        PaxosSetup setup,
        DataDirectory directory,
        PortCounts ports,
        IShapeRecords? shapes = null)
    {
        var discovery = AddressSource.ForNode(system, settings.Discovery);
        var storeFolder = Path.GetDirectoryName(RealPath.Of(directory.StoreFile))!;
        var notices = Notices.Of(system);
        var board = new StatusBoard(settings, settings.Time, notices)
        {
            OldestRules = setup.OldestRules,
            Reported = new ReportedNodeState(settings.Time, notices)
            {
                Rollout = new GroupRollout(isNewNode: !directory.IsFormed),
                JournalBytes = directory.JournalBytes,
                FreeBytes = () => DiskSpace.Of(Path.GetFullPath(settings.DataDirectory))?.FreeBytes,
            },
            Disk = new DiskReserve(settings.Node, settings.DiskReserveBytes, () => DiskSpace.Of(storeFolder), notices),
        };
        DerivedNotices.Register(board, system);
        var meter = new PaxosMeter(settings, board, directory.Identity.Member);
        system.RegisterOnTermination(meter.Dispose);
        system.RegisterOnTermination(new PortMeter(settings, ports).Dispose);
        var isSimulated = settings.Platform != Platform.Real || setup.Transport is ISimulatedTransport;
        var node = new NodeContext(
            settings,
            directory.Identity.Member,
            setup.Transport ?? new AkkaTransport(system, setup.Users is not null),
            JournalSetup.Open(system, settings, directory, isSimulated),
            board,
            meter,
            setup.Random ?? settings.Platform.Random,
            setup.Clock ?? settings.Time)
        {
            Succession = setup.Succession,
            InheritedId = setup.InheritedId,
            RulesCap = setup.RulesCap,
            Discovery = discovery,
            Shapes = shapes,
        };
        var logger = Logging.GetLogger(system, typeof(NodeSetup));
        board.Reported.Notices.Replace(NoticeTopic.Journal, node.Journal.Notices, logger);
        board.Storage.OnWritesForbidden(node.Journal.WhyNoWrites, logger);
        // A restore has no state machines, and only fills the directory.
        var closed = setup.Succession.IsNone ? directory.KnownGroups().Except(Protocols(settings, setup).Keys) : [];
        board.Reported.Notices.Replace(NoticeTopic.ClosedGroups, [.. closed.Select(NotOpened)], logger);
        if (settings.Init && directory.IsFormed)
            notices.Raise(NoticeTopic.Rollout, OrderIsLeft, logger);
        // Akka.NET runs the last registered callback first, and does not wait for the others. So this is one callback, registered after the
        // meter's. When it has run, a new actor system may open the directory.
        system.RegisterOnTermination(() =>
        {
            board.PublishEnd(
                CoordinatedShutdown.Get(system).ShutdownReason is CoordinatedShutdown.ClusterDowningReason
                    ? "Akka.Cluster has removed this node, and its actor system has ended. Start a new one."
                    : "Its actor system has ended. Start a new one.");
            node.Journal.Dispose();
            Close(settings, directory);
        });
        return node;
    }
}
