using System.Globalization;
using System.Net;
using System.Net.Sockets;

namespace Paxos.Samples.Bank;

/// <summary>
/// Starts three nodes with clients, kills each node in turn, restarts it with the next version of the bank, and then checks that no money
/// is lost.
/// </summary>
internal sealed class Trial : IDisposable
{
    private const int TransfersBetween = 20;

    private static readonly string[] Ids = ["a", "b", "c"];

    private readonly string directory = Directory.CreateTempSubdirectory("bank-").FullName;
    private readonly int[] ports = FreePorts(Ids.Length);
    private readonly Dictionary<string, NodeProcess> nodes = [];

    /// <summary>Returns the exit code of the program. It is 0 if all nodes have the same balances, and their sum has not changed.</summary>
    public async Task<int> RunAsync()
    {
        Console.WriteLine($"Three nodes, with {Bank.Total} between them, in {directory}.");
        foreach (var id in Ids)
            Start(id, version: 0);
        await Task.WhenAll(nodes.Values.Select(node => node.DoneAsync(TransfersBetween)));
        // One of the nodes is the leader, so the leader is killed too.
        foreach (var id in Ids)
        {
            nodes[id].Kill();
            // The other two nodes are a majority, so they go on. If the killed node was the leader, they elect another one.
            await Task.WhenAll(nodes.Values.Where(node => node.Id != id).Select(node => node.DoneAsync(TransfersBetween)));
            nodes[id].Dispose();
            Start(id, version: 1);
            await nodes[id].DoneAsync(TransfersBetween);
            Console.WriteLine($"Node {id} was killed, the others went on, and it is back.");
            nodes[id].Order("overdraw");
            Console.WriteLine($"It has version 1, and an overdraft there was {await nodes[id].WaitForAsync("overdraft ")}");
        }
        foreach (var node in nodes.Values)
        {
            node.Order("stop");
            Console.WriteLine($"Node {node.Id} since its last start: {await node.WaitForAsync("stopped: ")}.");
        }
        return await AuditAsync();
    }

    public void Dispose()
    {
        foreach (var node in nodes.Values)
            node.Dispose();
        Directory.Delete(directory, recursive: true);
    }

    private void Start(string id, int version) => nodes[id] = new NodeProcess(id, version, directory, ports);

    private async Task<int> AuditAsync()
    {
        var balances = new List<string>();
        foreach (var node in nodes.Values)
        {
            node.Order("audit");
            balances.Add(await node.WaitForAsync("audit "));
        }
        var sum = balances[0].Split(' ').Sum(account => long.Parse(account[(account.IndexOf('=') + 1)..], CultureInfo.InvariantCulture));
        Console.WriteLine(balances[0]);
        if (balances.Any(other => other != balances[0]))
            Console.WriteLine($"The nodes do not agree: {string.Join("; ", balances)}");
        else if (sum != Bank.Total)
            Console.WriteLine($"The sum was {Bank.Total} and is {sum}.");
        else
            Console.WriteLine($"The sum is {sum}, as it was, on all nodes.");
        return sum == Bank.Total && balances.TrueForAll(other => other == balances[0]) ? 0 : 1;
    }

    private static int[] FreePorts(int count)
    {
        var listeners = Enumerable.Range(0, count).Select(_ => new TcpListener(IPAddress.Loopback, 0)).ToList();
        listeners.ForEach(listener => listener.Start());
        var ports = listeners.Select(listener => ((IPEndPoint)listener.LocalEndpoint).Port).ToArray();
        listeners.ForEach(listener => listener.Stop());
        return ports;
    }
}
