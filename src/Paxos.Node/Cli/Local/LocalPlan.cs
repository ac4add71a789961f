using System.Globalization;
using System.Net;
using System.Net.Sockets;

namespace Paxos.Node.Cli;

internal sealed record LocalNode(string Id, HostPort Remoting, HostPort Http, string Data, HostPort? ZooKeeper)
{
    public Uri Endpoint => new($"http://{Http}");
}

/// <summary>The nodes of <c>paxos up</c>. The same options give the same nodes, so a cluster can be started again.</summary>
internal sealed record LocalPlan(IReadOnlyList<LocalNode> Nodes)
{
    public const int DefaultHttpPort = 8080;

    public const int DefaultZooKeeperPort = 2181;

    public const int MaxNodes = 9;

    // With the usual HTTP ports, the ports for remoting are below 32768, where systems begin to assign ports to clients.
    private const int RemotingOffset = 10_000;
    private const string Host = "127.0.0.1";

    public static LocalPlan Make(int nodes, string data, int httpPort, int? zooKeeperPort = null)
    {
        if (httpPort + nodes - 1 > 65535)
            throw new UsageException($"--http-port: {nodes} nodes need the ports {httpPort} to {httpPort + nodes - 1}, but the highest is 65535.");
        if (zooKeeperPort is < 1 || zooKeeperPort + nodes - 1 > 65535)
            throw new UsageException($"--zookeeper: {nodes} nodes need as many ports from {zooKeeperPort} on, and a port is 1 to 65535.");
        var remotingPort = httpPort + RemotingOffset + nodes - 1 <= 65535 ? httpPort + RemotingOffset : httpPort - RemotingOffset;
        return new LocalPlan(
        [
            .. Enumerable.Range(0, nodes).Select(i =>
            {
                var id = ((char)('a' + i)).ToString();
                return new LocalNode(id, new HostPort(Host, remotingPort + i), new HostPort(Host, httpPort + i), Path.Combine(data, id), zooKeeperPort is { } port ? new HostPort(Host, port + i) : null);
            }),
        ]);
    }

    /// <summary>Null: the default.</summary>
    public string? Protocol { get; init; }

    /// <summary>The environment variables that the nodes do not inherit.</summary>
    public IReadOnlyList<string> HiddenVariables { get; init; } = [];

    public IReadOnlyList<string> Arguments(LocalNode node) =>
    [
        "node",
        "--id", node.Id,
        "--bind", node.Remoting.ToString(),
        "--http", node.Http.ToString(),
        "--data", node.Data,
        "--members", string.Join(',', Nodes.Select(member => $"{member.Id}={member.Remoting}")),
        "--bootstrap",
        .. node.ZooKeeper is { } zooKeeper ? (string[])["--zookeeper", zooKeeper.ToString()] : [],
        .. Protocol is { } protocol ? (string[])["--protocol", protocol] : [],
    ];

    public void CheckPorts()
    {
        foreach (var node in Nodes)
        {
            if (IsInUse(node.Http))
                throw new UsageException($"--http-port: {node.Http} is in use. Stop the program that uses it (another 'paxos up'?), or choose another --http-port.");
            if (IsInUse(node.Remoting))
            {
                var offset = (node.Remoting.Port - node.Http.Port).ToString("+#;-#", CultureInfo.InvariantCulture);
                throw new UsageException(
                    $"--http-port: {node.Remoting} is in use, but node {node.Id} needs it for the other nodes (its HTTP port {offset}). "
                    + "Stop the program that uses it, or choose another --http-port.");
            }
            if (node.ZooKeeper is { } zooKeeper && IsInUse(zooKeeper))
            {
                throw new UsageException(
                    $"--zookeeper: {zooKeeper} is in use. Stop the program that uses it, or choose another port, like --zookeeper 3181.");
            }
        }
    }

    private static bool IsInUse(HostPort address)
    {
        using var listener = new TcpListener(IPAddress.Parse(address.Host), address.Port);
        try
        {
            listener.Start();
            return false;
        }
        catch (SocketException)
        {
            return true;
        }
    }
}
