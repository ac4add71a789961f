using System.Net;
using System.Net.Sockets;

namespace Paxos.Actors.Tests;

/// <summary>A test that listens on ::1. Many containers do not have this address, and the test run then names the test as skipped.</summary>
internal sealed class Ipv6FactAttribute : FactAttribute
{
    public Ipv6FactAttribute()
    {
        try
        {
            using var socket = new Socket(AddressFamily.InterNetworkV6, SocketType.Stream, ProtocolType.Tcp);
            socket.Bind(new IPEndPoint(IPAddress.IPv6Loopback, 0));
        }
        catch (SocketException e)
        {
            Skip = $"This machine cannot listen on ::1: {e.Message}";
        }
    }
}
