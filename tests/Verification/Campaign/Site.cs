using Akka.Configuration;
using Paxos.Actors;
using Paxos.Actors.Exceptions;
using Paxos.Scenarios.Invariants;
using Paxos.TestKit.Runtime;

namespace Paxos.Verification.Campaign;

/// <summary>A machine of a campaign, with what its operator has installed there.</summary>
/// <param name="settings">The members that its configuration names, and whether it founds the cluster or joins it.</param>
internal sealed class Server(Machine machine, string settings)
{
    public string Name => machine.Name;

    public Machine Machine => machine;

    public string Settings { get; set; } = settings;

    public bool HasLateGroup { get; set; }

    /// <summary>True while a fault or the operator is ending or starting its process, or may soon do so.</summary>
    public bool IsClaimed { get; set; }

    /// <summary>True if the node is meant to take part, or soon will.</summary>
    public bool IsMember { get; set; }

    /// <summary>True if the node may refuse to take part, because its stored bytes were damaged.</summary>
    public bool IsDamaged { get; set; }

    /// <summary>True if the node may refuse to take part, because another process has used its id.</summary>
    public bool MayBeReplaced { get; set; }

    /// <summary>Null: the machine is down, or runs no clients.</summary>
    public Client? Client { get; set; }
}

/// <summary>All machines of a run. It starts their processes with their clients, as a service manager would.</summary>
internal sealed class Site(World world, VirtualCluster cluster, Workloads workloads)
{
    /// <summary>The name of the operator in charts.</summary>
    public const string Operator = "admin";

    /// <summary>The names that nodes get, in order. Five founders and six added nodes are the most that a run has.</summary>
    public const string NodeNames = "abcdefghijk";

    private readonly List<Server> servers = [];

    public VirtualCluster Cluster => cluster;

    public IReadOnlyList<Server> Members => [.. servers.Where(server => server.IsMember)];

    public IReadOnlyList<Server> Nodes => [.. servers.Where(server => server.Machine.Disk is not null)];

    public IReadOnlyList<Server> Apps => [.. servers.Where(server => server.Machine.Disk is null)];

    /// <summary>True from the moment when the operator begins to add the late group.</summary>
    public bool HasLateGroup { get; set; } = world.Plan.Late == LateGroup.None;

    public static string MembersSetting(IEnumerable<string> names) =>
        string.Concat(names.Select(name => $"paxos.members.{name}.address = \"{VirtualCluster.AddressOf(name)}\"\n"));

    public Server AddNode(string settings)
    {
        var machine = cluster.Add($"{NodeNames[Nodes.Count]}", hasDisk: true);
        machine.Logged += entry => FailOnAssertion(machine, entry.Cause);
        servers.Add(new Server(machine, settings) { IsMember = true, HasLateGroup = HasLateGroup });
        return servers[^1];
    }

    public void StartApp(string name)
    {
        servers.Add(new Server(cluster.Add(name, hasDisk: false), ""));
        StartApp(servers[^1]);
    }

    /// <summary>Starts an app. Its contacts are all names that a node can get, because a restored cluster may begin at any of them.</summary>
    public void StartApp(Server app)
    {
        var contacts = string.Join(", ", NodeNames.Select(name => $"\"{VirtualCluster.AddressOf($"{name}")}\""));
        var client = cluster.StartApp(app.Machine, ConfigurationFactory.ParseString($"paxos.client.contacts = [{contacts}]"), PaxosSetup.Empty);
        StartClient(app, client, hasLedger: true, hasLeases: true);
    }

    /// <summary>Starts a node, again and again while its disk fails. Only members run clients.</summary>
    /// <param name="more">Settings for this start alone.</param>
    public async Task StartAsync(Server node, string more = "")
    {
        var (hasLedger, hasLeases) = (node.HasLateGroup || world.Plan.Late != LateGroup.Ledger, node.HasLateGroup || world.Plan.Late != LateGroup.Leases);
        var settings = $"{world.Plan.Settings}\n{node.Settings}\npaxos.address = \"{VirtualCluster.AddressOf(node.Name)}\"\npaxos.leases = {(hasLeases ? "on" : "off")}";
        // Old entries need equal settings at the first start of the founders.
        if (Members.Any(member => member.Machine.Node?.Status.IsReady == true))
            settings += $"\n{world.Plan.DrawChangedSettings(world.Random)}";
        var setup = hasLedger ? PaxosSetup.Empty.WithMachine(Ledger.Name, () => new Ledger()) : PaxosSetup.Empty;
        await node.Machine.Ended;
        while (node.Machine.Running is null)
        {
            var failures = node.Machine.Disk!.Failures;
            try
            {
                var paxos = cluster.StartNode(node.Machine, ConfigurationFactory.ParseString($"{settings}\n{more}"), setup);
                node.Client = null;
                if (node.IsMember)
                    StartClient(node, paxos, hasLedger, hasLeases);
            }
            catch (PaxosConfigurationException) when (node.IsDamaged)
            {
                return;
            }
            catch (PaxosConfigurationException e)
            {
                world.Require(node.Machine.Disk.Failures > failures, LogInvariant.AcknowledgedIsDurable, () => $"{node.Name} cannot start: {e.Message}");
                world.Count(Rare.StartFailed);
                await world.DelayAsync(0.5, 1);
            }
        }
    }

    /// <summary>Waits until nobody else has these machines, and keeps them for the time of the work.</summary>
    public async Task ClaimAsync(IReadOnlyList<Server> wanted, Func<Task> work)
    {
        while (wanted.Any(server => server.IsClaimed))
            await world.DelayAsync(0.05, 0.05);
        foreach (var server in wanted)
            server.IsClaimed = true;
        await world.DisturbAsync(work);
        foreach (var server in wanted)
            server.IsClaimed = false;
    }

    /// <summary>Returns the messages that all nodes have logged so far.</summary>
    public IEnumerable<string> LogLines() => Nodes.SelectMany(node => node.Machine.Log).Select(entry => $"{entry.Message}");

    /// <summary>Counts the rare events that an operator would find in the logs.</summary>
    public void ReadLogs()
    {
        foreach (var line in LogLines())
        {
            world.Count(Rare.SnapshotInstalled, line.Contains("restored from another node's snapshot", StringComparison.Ordinal));
            world.Count(Rare.SettingsChanged, line.Contains("uses paxos.log.", StringComparison.Ordinal));
            world.Count(Rare.Migrated, line.Contains("the migration has ended", StringComparison.Ordinal));
        }
    }

    // A failed assertion only restarts the role, so the run could otherwise pass.
    private void FailOnAssertion(Machine machine, Exception? logged)
    {
        if (logged?.GetBaseException() is Protocol.InvariantException broken)
            world.Require(false, Enum.Parse<LogInvariant>(broken.Invariant), () => $"on node {machine.Name}: {broken.Message}");
    }

    private void StartClient(Server server, IPaxos paxos, bool hasLedger, bool hasLeases) =>
        workloads.Start(server.Client = new Client(world, server.Machine.Running!, paxos) { HasLedger = hasLedger, HasLeases = hasLeases });
}
