using System.Net;

namespace Paxos.Node.Tests.NodeSettings;

public sealed class HostPortTests
{
    private static readonly string Machine = Environment.MachineName.Split('.')[0];

    [Fact]
    public void A_machine_whose_own_name_is_a_loopback_address_listens_where_others_reach_it()
    {
        Assert.Equal("0.0.0.0:4053", Listen(Machine, "127.0.1.1"));
        Assert.Equal("0.0.0.0:4053", Listen($"{Machine}.example.com", "127.0.1.1", "10.0.0.1"));
    }

    [Fact]
    public void Other_addresses_are_listened_on_as_they_are_written()
    {
        Assert.Equal($"{Machine}:4053", Listen(Machine, "10.0.0.1"));
        Assert.Equal("localhost:4053", Listen("localhost", "127.0.0.1"));
        Assert.Equal("alias:4053", Listen("alias", "127.0.0.1"));
        Assert.Equal("127.0.1.1:4053", Listen("127.0.1.1", "127.0.1.1"));
    }

    [Fact]
    public async Task The_hint_for_an_endpoint_names_the_port_of_HTTP() =>
        Assert.Contains("like 10.0.0.1:8080", (await CommandLineRun.Of("status", "--endpoints", "10.0.0.1")).Error);

    private static string Listen(string host, params string[] addresses) =>
        new HostPort(host, 4053).ToListen(_ => [.. addresses.Select(IPAddress.Parse)]).ToString();
}
