using System.Net;
using System.Net.Sockets;

namespace Paxos.Ports;

/// <summary>
/// Free ports of the loopback address. They are below the range from which the system assigns ports (32768 and up), so no other connection
/// takes one first.
/// </summary>
public static class FreePorts
{
    private const int First = 11_000;
    private const int Blocks = 10_000 / PortBlocks.Size;

    // A random start avoids the ports of a process that has just ended, to which its nodes or clients may still connect.
    private static readonly PortBlocks Reserved = new(First, Blocks, Random.Shared.Next(Blocks));

    public static int[] Take(int count) => [.. Enumerable.Range(0, count).Select(_ => Reserved.Next())];

    public static ListeningPort Listen() => new();

    public sealed class ListeningPort : IDisposable
    {
        private readonly TcpListener listener = new(IPAddress.Loopback, 0);

        public ListeningPort() => listener.Start();

        public int Port => ((IPEndPoint)listener.LocalEndpoint).Port;

        public void Dispose() => listener.Dispose();
    }
}
