using System.Net;
using System.Net.Sockets;

namespace Paxos.Bench;

/// <summary>Finds addresses for the nodes of this process.</summary>
internal static class Loopback
{
    public static string[] FreeAddresses(int count)
    {
        var listeners = Enumerable.Range(0, count).Select(_ => new TcpListener(IPAddress.Loopback, 0)).ToList();
        listeners.ForEach(listener => listener.Start());
        var addresses = listeners.Select(listener => listener.LocalEndpoint.ToString()!).ToArray();
        listeners.ForEach(listener => listener.Stop());
        return addresses;
    }
}
