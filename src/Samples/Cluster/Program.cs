using System.Globalization;
using Paxos.Samples.Cluster;

const string Commands = "Commands: split ab cd | heal | kill a | check | quit";

// dotnet run --project src/Samples/Cluster
// The program starts itself four more times, once for each node: cluster node ID DIRECTORY PORT SEEDS
switch (args)
{
    case ["node", [var node], var directory, var port, var seeds]:
        await ClusterNode.RunAsync(node, directory, new Ports(int.Parse(port, CultureInfo.InvariantCulture)), seeds);
        return 0;
    case ["trial", "split" or "leader" or "crashes", var rounds]:
        using (var trial = new Trial())
            return await trial.RunAsync(args[1], int.Parse(rounds, CultureInfo.InvariantCulture));
    case []:
        Console.WriteLine("Four nodes start: a, b and c vote in Paxos, and d is a client.");
        Console.WriteLine(Commands);
        using (var nodes = new LocalNodes(Console.WriteLine))
        {
            Console.WriteLine($"Their data and logs are in {nodes.Folder}.");
            while (Console.ReadLine() is { } command && command != "quit")
                Run(nodes, command.Split(' '));
        }
        return 0;
    default:
        Console.Error.WriteLine($"usage: cluster [trial KIND ROUNDS]    KIND is {Trial.Kinds}.");
        return 2;
}

static void Run(LocalNodes nodes, string[] command)
{
    switch (command)
    {
        case ["split", var side, ..]:
            nodes.Split(side);
            break;
        case ["heal"]:
            nodes.Heal();
            break;
        case ["kill", [var node]] when Ports.Nodes.Contains(node):
            nodes.Kill(node);
            break;
        case ["check"]:
            Console.WriteLine(nodes.Store.Check());
            break;
        default:
            Console.WriteLine(Commands);
            break;
    }
}
