using System.Net;
using Paxos.Actors.Exceptions;
using Paxos.ZooKeeper.Server;

namespace Paxos.ZooKeeper.Tests;

public sealed class ListenAddressTests
{
    [Theory]
    [InlineData("127.0.0.1:2181", "127.0.0.1:2181")]
    [InlineData("[::1]:2181", "[::1]:2181")]
    public async Task An_address_is_a_host_and_a_port(string text, string expected) =>
        Assert.Equal(IPEndPoint.Parse(expected), await ListenAddress.ResolveAsync(text, CancellationToken.None));

    [Theory]
    [InlineData("127.0.0.1")]
    [InlineData("2181")]
    [InlineData(":2181")]
    [InlineData("")]
    [InlineData("localhost:zk")]
    [InlineData("localhost:0")]
    [InlineData("localhost:65536")]
    [InlineData("::1:2181")]
    public async Task Otherwise_the_message_says_what_to_write(string text)
    {
        var wrong = await Assert.ThrowsAsync<PaxosConfigurationException>(() => ListenAddress.ResolveAsync(text, CancellationToken.None));
        Assert.StartsWith($"The address for ZooKeeper's clients (paxos.zookeeper.address or secure-address) is '{text}', but ", wrong.Message);
        Assert.Contains("Write it like ", wrong.Message);
    }

    [Fact]
    public async Task An_unknown_host_is_named()
    {
        var wrong = await Assert.ThrowsAsync<PaxosConfigurationException>(
            () => ListenAddress.ResolveAsync("no-such-host.invalid:2181", CancellationToken.None));
        Assert.Contains("the host is unknown", wrong.Message);
    }
}
