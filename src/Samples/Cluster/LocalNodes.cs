using System.Net.Sockets;

namespace Paxos.Samples.Cluster;

/// <summary>Starts the four nodes on this machine, kills them, and splits the network between them.</summary>
internal sealed class LocalNodes : IDisposable
{
    private readonly Ports ports;
    private readonly Network network;
    private readonly Dictionary<char, NodeProcess> processes = [];
    private readonly Action<string> say;

    /// <param name="say">Called with each line that a node prints for the user.</param>
    public LocalNodes(Action<string> say)
    {
        this.say = say;
        (ports, network) = Lay();
        Store = new FencedStore(Folder);
        Store.Create();
        // The first node forms the cluster, and the others join it.
        foreach (var node in Ports.Nodes)
            Start(node, seeds: Ports.Nodes[..1]);
    }

    /// <summary>The directory with the data and the logs of the nodes.</summary>
    public string Folder { get; } = Directory.CreateTempSubdirectory("cluster-").FullName;

    public FencedStore Store { get; }

    public IEnumerable<NodeProcess> Running => processes.Values.Where(process => !process.HasEnded);

    public NodeProcess this[char node] => processes[node];

    /// <summary>
    /// All nodes are up and see each other, the voters know who leads Paxos, and nobody keeps the lease from an earlier split.
    /// </summary>
    public bool AreWhole => Running.Count() == Ports.Nodes.Length
        && Running.All(node => node.View is { Members: "abcd", Unreachable: "", HoldsLease: false })
        && Ports.Voters.Select(voter => processes[voter].View.PaxosLeader).Distinct().SequenceEqual([processes['a'].View.PaxosLeader])
        && processes['a'].View.PaxosLeader != "";

    public void Kill(char node) => processes[node].Kill();

    /// <summary>Separates these nodes from the others.</summary>
    public void Split(string side) => network.Split(side);

    /// <summary>Joins the two sides again, and starts the nodes that have ended.</summary>
    public void Heal()
    {
        network.Heal();
        var running = string.Concat(Running.Select(node => node.Id));
        foreach (var node in Ports.Nodes.Except(running))
            Start(node, running.Length > 0 ? running : $"{node}");
    }

    public void Dispose()
    {
        foreach (var process in processes.Values)
            process.Dispose();
        network.Dispose();
    }

    private void Start(char node, string seeds)
    {
        if (processes.Remove(node, out var ended))
            ended.Dispose();
        processes[node] = new NodeProcess(node, Folder, ports, seeds, say);
    }

    private static (Ports Ports, Network Network) Lay()
    {
        while (true)
        {
            var ports = new Ports(Random.Shared.Next(11_000, 30_000));
            try
            {
                return (ports, new Network(ports));
            }
            catch (SocketException)
            {
                // Another program uses one of these ports.
            }
        }
    }
}
