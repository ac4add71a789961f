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
    private const int Count = 10_000;

    // Test processes that run at the same time begin at different ports.
    private static int Last = Random.Shared.Next(Count);

    public static int[] Take(int count) => [.. Enumerable.Range(0, count).Select(_ => Next())];

    public static ListeningPort Listen() => new();

    private static int Next()
    {
        while (true)
        {
            var port = First + (Interlocked.Increment(ref Last) % Count);
            using var listener = new TcpListener(IPAddress.Loopback, port);
            try
            {
                listener.Start();
                return port;
            }
            catch (SocketException)
            {
            }
        }
    }

    public sealed class ListeningPort : IDisposable
    {
        private readonly TcpListener listener = new(IPAddress.Loopback, 0);

        public ListeningPort() => listener.Start();

        public int Port => ((IPEndPoint)listener.LocalEndpoint).Port;

        public void Dispose() => listener.Dispose();
    }
}
