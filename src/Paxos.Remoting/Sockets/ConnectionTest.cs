using System.Net;
using System.Net.Sockets;
using Akka.Actor;

namespace Paxos.Remoting.Sockets;

/// <summary>Tests whether an address accepts connections, without log lines of Akka.Remote.</summary>
internal static class ConnectionTest
{
    /// <param name="timeout">Does not include the name lookup.</param>
    public static async Task<SocketError> RunAsync(Address address, TimeSpan timeout)
    {
        try
        {
            var places = await Dns.GetHostAddressesAsync(address.Host!).ConfigureAwait(false);
            using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
            using var cancellation = new CancellationTokenSource(timeout);
            await socket.ConnectAsync(places, address.Port!.Value, cancellation.Token).ConfigureAwait(false);
            return SocketError.Success;
        }
        catch (OperationCanceledException)
        {
            return SocketError.TimedOut;
        }
        catch (SocketException e)
        {
            return e.SocketErrorCode;
        }
        catch (Exception e) when (e is ArgumentException or NotSupportedException)
        {
            // For example an IPv6 address on a machine without IPv6.
            return SocketError.AddressFamilyNotSupported;
        }
    }
}
