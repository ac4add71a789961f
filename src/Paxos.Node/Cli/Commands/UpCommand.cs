using System.CommandLine;
using Paxos.Node.Hosting;

namespace Paxos.Node.Cli;

/// <summary><c>paxos up</c></summary>
internal static class UpCommand
{
    public static Command Create()
    {
        var nodes = NumberOption.Create("--nodes", "Number of nodes", 3, 1, LocalPlan.MaxNodes);
        var data = new PathOption("--data")
        {
            Description = "Directory for the data of the nodes",
            HelpName = "DIR",
            DefaultValueFactory = _ => "paxos-data",
        };
        var httpPort = NumberOption.Create("--http-port", "HTTP port of the first node. The other nodes use the next ports", LocalPlan.DefaultHttpPort, 1, 65535);
        var zooKeeper = NumberOption.CreateOptional("--zookeeper", "Also serve ZooKeeper's clients, from this port on [default: 2181]", 1, 65535);
        (zooKeeper.HelpName, zooKeeper.Arity) = ("PORT", ArgumentArity.ZeroOrOne);
        var protocol = ProtocolOption.Create(" [default: paxos]");
        var command = new Command("up", "Run a cluster on this machine, until Ctrl-C") { nodes, data, httpPort, zooKeeper, protocol };
        command.SetAction(async (parsed, ct) =>
        {
            var plan = LocalPlan.Make(parsed.GetRequiredValue(nodes), parsed.GetRequiredValue(data), parsed.GetRequiredValue(httpPort),
                parsed.GetResult(zooKeeper) is null ? null : parsed.GetValue(zooKeeper) ?? LocalPlan.DefaultZooKeeperPort) with
            {
                Protocol = parsed.GetValue(protocol),
                HiddenVariables = ForeignVariables.In(Environment.GetEnvironmentVariables(), Terminal.Of(parsed).Warn, isForUp: true),
            };
            plan.CheckPorts();
            await using var output = new BackgroundWriter(parsed.InvocationConfiguration.Output);
            await using var error = new BackgroundWriter(parsed.InvocationConfiguration.Error);
            return await new LocalCluster(plan, output, error).RunAsync(ct);
        });
        return command;
    }
}
