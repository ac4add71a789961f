using System.Net;
using System.Net.Sockets;

namespace Paxos.Remoting.Sockets;

/// <summary>
/// Limits the connections to a port, in all and from each address. The addresses of other nodes do not count as clients. So clients can
/// never keep the nodes apart.
/// </summary>
internal sealed class ConnectionLimit
{
    private const int Ipv6NetworkBytes = 8;

    private readonly int max;
    private readonly int maxPerAddress;
    private readonly string settings;
    private readonly PortCounts.Refusals overMax;
    private readonly PortCounts.Refusals overMaxPerAddress;
    private readonly Dictionary<IPAddress, int> counts = [];
    private readonly HashSet<IPAddress> nodes = [];
    private readonly LogThrottle warnings;
    private int total;

    /// <param name="max">0: no limit.</param>
    /// <param name="maxPerAddress">0: no limit.</param>
    /// <param name="settings">The section with both settings.</param>
    public ConnectionLimit(string port, int max, int maxPerAddress, string settings, PortCounts all, Action<string> warn)
    {
        (this.max, this.maxPerAddress, this.settings) = (max, maxPerAddress, settings);
        warnings = new LogThrottle(LogThrottle.Minute, warn);
        overMax = all.RefusalsOf(port, "max-connections");
        overMaxPerAddress = all.RefusalsOf(port, "max-connections-per-address");
        all.Observe(port, () => total);
    }

    /// <summary>Returns the address that limits count. A network of IPv6 addresses usually belongs to one client, so it counts as one.</summary>
    public static IPAddress ClientOf(IPAddress address)
    {
        if (address.IsIPv4MappedToIPv6)
            return address.MapToIPv4();
        if (address.AddressFamily != AddressFamily.InterNetworkV6)
            return address;
        var bytes = address.GetAddressBytes();
        bytes.AsSpan(Ipv6NetworkBytes).Clear();
        return new IPAddress(bytes);
    }

    /// <summary>Another node has this address.</summary>
    public void AddNode(IPAddress address)
    {
        lock (counts)
            nodes.Add(ClientOf(address));
    }

    public bool IsNode(IPAddress address)
    {
        lock (counts)
            return nodes.Contains(ClientOf(address));
    }

    /// <summary>Returns false if there are too many connections. Otherwise, call <see cref="Leave"/> when the connection ends.</summary>
    public bool TryEnter(IPAddress address)
    {
        var client = ClientOf(address);
        lock (counts)
        {
            var count = counts.GetValueOrDefault(client);
            // Apps may run on the machine of a node, so this address has a limit too. It is the one for all clients.
            var limit = nodes.Contains(client) ? max : maxPerAddress;
            if (limit > 0 && count >= limit)
                return Refuse(overMaxPerAddress, $"{address} has {count} connections", "max-connections-per-address");
            if (max > 0 && total >= max && !nodes.Contains(client))
                return Refuse(overMax, $"There are {total} connections", "max-connections");
            counts[client] = count + 1;
            total++;
            return true;
        }
    }

    public void Leave(IPAddress address)
    {
        var client = ClientOf(address);
        lock (counts)
        {
            total--;
            if (--counts[client] == 0)
                counts.Remove(client);
        }
    }

    private bool Refuse(PortCounts.Refusals refusals, string reason, string setting)
    {
        refusals.Add();
        warnings.Warn($"{reason}. Further ones are closed ({settings}.{setting}).", key: settings);
        return false;
    }
}
