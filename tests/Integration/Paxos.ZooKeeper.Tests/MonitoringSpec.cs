using System.Text.Json.Nodes;
using Paxos.Actors;
using Paxos.TestKit.Clusters;
using Paxos.ZooKeeper.Records;
using Paxos.ZooKeeper.Tree;

namespace Paxos.ZooKeeper.Tests;

/// <summary>The four-letter words and the commands of the admin server.</summary>
public sealed class MonitoringSpec : IAsyncLifetime
{
    private readonly int port = FreePorts.Take(1)[0];
    private readonly ZooKeeperAdmin admin = new();
    private PaxosCluster cluster = null!;
    private Client client = null!;

    public async Task InitializeAsync()
    {
        var options = new ZooKeeperOptions { Address = $"127.0.0.1:{port}", Words = ["*"] };
        cluster = await PaxosCluster.StartAsync(nodes: 1, setup: PaxosSetup.Empty.WithZooKeeper(options, admin));
        client = await Client.ConnectAsync(cluster, port);
    }

    public async Task DisposeAsync()
    {
        client.Dispose();
        await cluster.DisposeAsync();
    }

    [Fact]
    public void Every_command_has_an_answer() =>
        Assert.All(Server.AdminCommands.Names, name => Assert.Null(Ask(name, traceMask: "1")["error"]));

    [Fact]
    public async Task The_trace_mask_is_the_last_one_that_was_set()
    {
        Assert.Equal("306", await Client.AskWordAsync(port, "gtmk"));
        Assert.Equal("258", await Client.AskWordAsync(port, "stmk\0\0\0\0\0\0\x01\x02"));
        Assert.Equal(258, (long)Ask("gtmk")["tracemask"]!);

        Assert.Equal(7, (long)Ask("stmk", traceMask: "7")["tracemask"]!);
        Assert.Equal("setTraceMask requires long traceMask argument, got x", (string?)Ask("stmk", traceMask: "x")["error"]);
        Assert.Equal("7", await Client.AskWordAsync(port, "gtmk"));
    }

    [Fact]
    public async Task The_hash_changes_with_the_znodes_and_not_with_a_failed_write()
    {
        Assert.NotEmpty(Ask("voting_view")["current_config"]!.AsArray());
        var empty = Digest();
        await client.SendAsync(1, RequestType.Create, new CreateRequest("/n", [1], AccessRules.OpenToAll, 0));
        Assert.Equal((1, ErrorCode.Ok), await client.ReceiveAsync());
        var changed = Digest();
        Assert.NotEqual(empty, changed);

        await client.SendAsync(2, RequestType.Create, new CreateRequest("/n", [2], AccessRules.OpenToAll, 0));
        Assert.Equal((2, ErrorCode.NodeExists), await client.ReceiveAsync());
        Assert.Matches($"^[0-9a-f]+: {changed}\n$", await Client.AskWordAsync(port, "hash"));

        long Digest() => (long)Ask("hash")["digests"]![0]!["digest"]!;
    }

    [Fact]
    public void The_initial_configuration_has_the_settings() =>
        Assert.Contains($"clientPort={port}\n", (string?)Ask("icfg")["initial_configuration"], StringComparison.Ordinal);

    private JsonNode Ask(string command, string? traceMask = null) => JsonNode.Parse(admin.Answer(command, traceMask))!;
}
