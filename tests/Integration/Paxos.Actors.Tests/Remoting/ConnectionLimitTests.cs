using System.Net;
using Paxos.Remoting.Sockets;

namespace Paxos.Actors.Tests.Remoting;

public sealed class ConnectionLimitTests
{
    private readonly PortCounts counts = new();
    private readonly List<string> warnings = [];
    private readonly ConnectionLimit limit;

    public ConnectionLimitTests() =>
        limit = new ConnectionLimit(PortCounts.Nodes, max: 5, maxPerAddress: 2, "paxos.limits.nodes", counts, warnings.Add);

    [Fact]
    public void An_address_has_a_limit_and_all_together_have_one()
    {
        Assert.Equal([true, true, false], Enter("10.0.0.1", "10.0.0.1", "10.0.0.1"));
        Assert.Equal([true, true, true, false], Enter("10.0.0.2", "10.0.0.2", "10.0.0.3", "10.0.0.4"));
        limit.Leave(IPAddress.Parse("10.0.0.1"));
        Assert.Equal([true, false], Enter("10.0.0.1", "10.0.0.1"));

        Assert.Equal([("nodes", 5)], counts.Connections);
        Assert.Equal(
            [("max-connections", 1), ("max-connections-per-address", 2)],
            counts.AllRefusals.Select(each => (each.Limit, each.Count)).Order());
        Assert.Equal(["10.0.0.1 has 2 connections. Further ones are closed (paxos.limits.nodes.max-connections-per-address)."], warnings);
    }

    [Fact]
    public void Clients_cannot_lock_out_other_nodes()
    {
        limit.AddNode(IPAddress.Parse("::ffff:10.0.0.9"));
        Assert.Equal([true, true, true, true, true, false], Enter("10.0.0.1", "10.0.0.1", "10.0.0.2", "10.0.0.2", "10.0.0.3", "10.0.0.3"));
        Assert.Equal([true, true, true, true, true, false], Enter([.. Enumerable.Repeat("10.0.0.9", 6)]));
    }

    [Fact]
    public void A_network_of_IPv6_counts_as_one_client() =>
        Assert.Equal([true, true, false, true], Enter("2001:db8::1", "2001:db8::ffff:2", "2001:db8::3", "2001:db8:0:1::1"));

    private bool[] Enter(params string[] addresses) => [.. addresses.Select(address => limit.TryEnter(IPAddress.Parse(address)))];
}
