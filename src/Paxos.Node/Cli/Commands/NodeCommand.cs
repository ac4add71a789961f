using System.CommandLine;
using Microsoft.Extensions.Hosting.Systemd;
using Paxos.Node.Hosting;

namespace Paxos.Node.Cli;

/// <summary><c>paxos node</c></summary>
internal static class NodeCommand
{
    public const string Name = "node";

    public static Command Create()
    {
        var config = new PathOption("--config") { Description = "HOCON file, like hocon/node-a.conf. The other options override it", HelpName = "FILE" };
        var id = new Option<string>("--id") { Description = "Id of this node [default with --auto-join: the host name]", HelpName = "ID" };
        var bind = new Option<string>("--bind") { Description = "Address to listen on for the other nodes [default: from --members]", HelpName = "HOST:PORT" };
        var http = new Option<string>("--http")
        {
            Description = "Address to serve HTTP on, or HTTPS with https:// before it [default: 127.0.0.1:8080]",
            HelpName = "HOST:PORT",
        };
        var zooKeeper = new Option<string>("--zookeeper") { Description = "Address to serve ZooKeeper's clients on, or tls://HOST:PORT. Use it on all nodes", HelpName = "HOST:PORT" };
        var protocol = ProtocolOption.Create(". Use the same on all nodes [default: paxos]");
        var data = new Option<string>("--data") { Description = "Directory for the node's data", HelpName = "DIR" };
        var members = new Option<string>("--members") { Description = "All nodes, the same list on each node. With --join: nodes of the cluster to join", HelpName = "a=HOST:PORT,b=..." };
        var init = new Option<bool>("--init") { Description = "Found a new cluster, like 'paxos init'. Use it for one start only" };
        var bootstrap = new Option<bool>("--bootstrap") { Description = "Found a new cluster whenever all founders are empty. Only for data that may be lost" };
        var join = new Option<bool>("--join") { Description = "If the data directory is empty, start as a new node that waits for 'paxos members add' or 'replace'" };
        var autoJoin = new Option<bool>("--auto-join") { Description = "If the data directory is empty, join the cluster if it exists, and otherwise wait for 'paxos init'" };
        var founders = new Option<string>("--founders") { Description = "Ids of the nodes that found the cluster. Use it with --discover, instead of --members", HelpName = "a,b,..." };
        var discover = new Option<string>("--discover") { Description = "DNS name with the addresses of all nodes, and their port", HelpName = "NAME:PORT" };
        var address = new Option<string>("--address") { Description = "Address at which the others reach a node that is not in --members [default: --bind, or the host name]", HelpName = "HOST:PORT" };
        var heal = new Option<bool>("--heal") { Description = "Let the leader add nodes that use --auto-join, and replace lost voters. Use it on all nodes" };
        var voters = NumberOption.CreateOptional("--voters", "Wanted number of voters, which is odd. Implies --heal [default: 3]", 1, Protocol.Configuration.MaxVoters - 1);
        var users = new Option<bool>("--users") { Description = "Serve HTTP only to the users of 'paxos users'. Use it on all nodes, with HTTPS" };
        var insecure = new Option<bool>("--insecure") { Description = "Permit ports that other machines can use without authentication" };
        var logFormat = new ChoiceOption("--log-format", "format", "text, or json with one object per line [default: text]", NodeLog.Text, NodeLog.Json) { HelpName = "FORMAT" };
        var tls = new TlsOptions();
        var command = new Command(Name, "Run one node of a cluster, until Ctrl-C")
        {
            config, id, bind, http, zooKeeper, protocol, data, members, init, bootstrap, join, autoJoin, founders, discover, address, heal, voters, users, insecure, logFormat,
        };
        foreach (var option in tls.All)
            command.Add(option);
        command.SetAction((parsed, ct) => RunAsync(
            new NodeOptions
            {
                ConfigFile = parsed.GetValue(config),
                Id = parsed.GetValue(id),
                Bind = parsed.GetValue(bind),
                Http = parsed.GetValue(http),
                ZooKeeper = parsed.GetValue(zooKeeper),
                Protocol = parsed.GetValue(protocol),
                Data = parsed.GetValue(data),
                Members = parsed.GetValue(members),
                Init = parsed.GetValue(init),
                Bootstrap = parsed.GetValue(bootstrap),
                Join = parsed.GetValue(join),
                Membership = new MembershipOptions(
                    parsed.GetValue(autoJoin), parsed.GetValue(founders), parsed.GetValue(discover), parsed.GetValue(address), parsed.GetValue(heal), parsed.GetValue(voters)),
                Users = parsed.GetValue(users),
                Insecure = parsed.GetValue(insecure),
                LogFormat = parsed.GetValue(logFormat),
                Tls = tls.Read(parsed).ToHocon(),
                Environment = EnvironmentSettings.Read(Environment.GetEnvironmentVariables()),
            },
            parsed.InvocationConfiguration.Output,
            ct));
        return command;
    }

    private static async Task<int> RunAsync(NodeOptions options, TextWriter console, CancellationToken interrupted)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(interrupted);
        var ct = stop.Token;
        var configuration = NodeConfiguration.Compose(options);
        var settings = configuration.Settings;
        await using var output = new BackgroundWriter(console, line => NodeLog.Own(line, settings.LogFormat));
        ConsoleLogger.Output = output;
        Console.SetOut(output);
        var log = new NodeLog(output, settings.LogFormat);
        using var hangup = Hangup.Handle(log, stop.Cancel);
        log.Write(
            $"node {settings.Node} of cluster {settings.Cluster} starts: nodes on {configuration.Remoting}, HTTP on {configuration.Http}, data in {settings.DataDirectory}");
        if (configuration.Warning is { } warning)
            log.Warn(warning);
        foreach (var inputWarning in configuration.InputWarnings)
            log.Warn(inputWarning);
        using var limit = new StopLimit(settings.StopWithin, log, () =>
        {
            output.Dispose();
            Environment.Exit(ExitCode.Done);
        });
        await using var asked = ct.Register(limit.Begin);
        var parentGone = ParentWatch.IsWanted ? ParentWatch.WhenGone() : new TaskCompletionSource().Task;
        while (true)
        {
            if (await ServeAsync(configuration, log, limit, parentGone, ct) is { } code)
                return code;
            log.Write($"node {settings.Node} sets its data aside, and starts again as an empty node");
        }
    }

    // Returns the exit code, or null if the node is to start again.
    private static async Task<int?> ServeAsync(
        NodeConfiguration configuration, NodeLog log, StopLimit limit, Task parentGone, CancellationToken ct)
    {
        var settings = configuration.Settings;
        await using var node = await RunningNode.StartAsync(configuration);
        // Does nothing if systemd has not started the node.
        var systemd = new SystemdNotifier();
        systemd.Notify(ServiceState.Ready);
        using var stopping = CancellationTokenSource.CreateLinkedTokenSource(ct);
        var narrating = new NodeNarrator(node, configuration, log).RunAsync(stopping.Token);
        await Task.WhenAny(Cancelled(ct), parentGone, node.Ended, node.Quarantined);
        var startsOver = node.StartsOver && !ct.IsCancellationRequested && !parentGone.IsCompleted;
        if (!startsOver)
        {
            limit.Begin();
            systemd.Notify(ServiceState.Stopping);
        }
        await stopping.CancelAsync();
        await narrating;
        if (startsOver)
            return null;
        if (node.Ended.IsCompleted)
        {
            log.Write($"node {settings.Node} ends, because its actor system has terminated");
            return ExitCode.Refused;
        }
        if (node.Quarantined.IsCompleted)
        {
            log.Write($"node {settings.Node} ends, because the other nodes accept no more messages from this process. Start it again.");
            return ExitCode.Refused;
        }
        log.Write($"node {settings.Node} ends");
        return ExitCode.Done;
    }

    private static Task Cancelled(CancellationToken ct)
    {
        var cancelled = new TaskCompletionSource();
        ct.Register(cancelled.SetResult);
        return cancelled.Task;
    }
}
