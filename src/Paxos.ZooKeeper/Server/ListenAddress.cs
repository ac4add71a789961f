using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Settings;

namespace Paxos.ZooKeeper.Server;

/// <summary>Finds the address on which a node listens for ZooKeeper's clients.</summary>
internal static class ListenAddress
{
    /// <param name="text">HOST:PORT</param>
    /// <exception cref="PaxosConfigurationException">The text is malformed, or the host is unknown.</exception>
    public static async Task<IPEndPoint> ResolveAsync(string text, CancellationToken ct)
    {
        var colon = text.LastIndexOf(':');
        var host = text[..Math.Max(0, colon)];
        if (host.Length == 0
            || !int.TryParse(text.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var port)
            || port is < 1 or > IPEndPoint.MaxPort)
        {
            throw Wrong(text, "but must be HOST:PORT. Write it like 0.0.0.0:2181");
        }
        if (host is not ['[', .., ']'] && host.Contains(':'))
            throw Wrong(text, "but an IPv6 address needs brackets. Write it like [::1]:2181");
        if (IPAddress.TryParse(host, out var address))
            return new IPEndPoint(address, port);
        try
        {
            var addresses = await Dns.GetHostAddressesAsync(host, ct).ConfigureAwait(false);
            // Debian maps a machine's own name to 127.0.1.1, which others cannot reach.
            var listensOnAll = OpenPort.IsMachineName(host) && host != "localhost" && IPAddress.IsLoopback(addresses[0]);
            return new IPEndPoint(listensOnAll ? IPAddress.Any : addresses[0], port);
        }
        catch (SocketException e)
        {
            throw Wrong(text, $"but the host is unknown: {e.Message}", e);
        }
    }

    public static PaxosConfigurationException Wrong(string address, string what, Exception? inner = null) =>
        new($"The address for ZooKeeper's clients (paxos.zookeeper.address or secure-address) is '{address}', {what}.", inner);
}
