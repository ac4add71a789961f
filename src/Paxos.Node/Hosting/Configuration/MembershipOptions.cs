using System.Text;
using Paxos.Actors.Settings;

namespace Paxos.Node.Hosting;

/// <summary>The options of <c>paxos node</c> with which all nodes can have the same command line, not checked yet.</summary>
internal sealed record MembershipOptions(bool AutoJoin = false, string? Founders = null, string? Discover = null, string? Address = null, bool Heals = false, int? Voters = null)
{
    /// <exception cref="UsageException">An option is wrong.</exception>
    public void AppendTo(StringBuilder hocon)
    {
        if (AutoJoin)
            NodeConfiguration.Set(hocon, "paxos.auto-join", "on");
        if (Founders is not null)
            NodeConfiguration.Set(hocon, "paxos.founders", string.Join(',', HostPort.Split(Founders)));
        if (Discover is not null)
        {
            var (name, port) = HostPort.Parse(Discover, "--discover");
            NodeConfiguration.Set(hocon, "paxos.discovery.method", DiscoverySettings.Dns);
            NodeConfiguration.Set(hocon, "paxos.discovery.service-name", name);
            NodeConfiguration.Set(hocon, "paxos.discovery.port", $"{port}");
        }
        if (Address is not null)
        {
            var address = HostPort.Parse(Address, "--address");
            if (address.IsWildcard)
                throw new UsageException($"--address: other nodes cannot connect to {address}. A wildcard address belongs in --bind.");
            NodeConfiguration.Set(hocon, "paxos.address", address.ToString());
        }
        if (Heals || Voters is not null)
            NodeConfiguration.Set(hocon, "paxos.healing.enabled", "on");
        if (Voters is not null)
            NodeConfiguration.Set(hocon, "paxos.healing.voters", $"{Voters}");
    }
}
