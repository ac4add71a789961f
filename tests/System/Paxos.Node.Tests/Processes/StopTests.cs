using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;

namespace Paxos.Node.Tests.Processes;

/// <summary>SIGTERM ends a node, whatever its clients and the other nodes do. Each test leaves all three nodes running.</summary>
[Collection(OneClusterAtATime.Name)]
[Trait("Tier", "ci")]
public sealed class StopTests(StopTests.Cluster cluster) : IClassFixture<StopTests.Cluster>
{
    /// <summary>Its nodes end by themselves, or the test fails. They notice late that another one is dead.</summary>
    public sealed class Cluster() : ProcessCluster("""
        paxos.stop-within = 1h
        paxos.hearing.patience = 50
        """);

    [Fact]
    public async Task A_leader_hands_over_and_ends_although_clients_hang()
    {
        var leader = await AgreedLeaderAsync();
        using var http = new HttpClient();
        using var watch = await http.GetAsync($"{cluster.Endpoint(leader)}/v1/registers/lamp?watch=true", HttpCompletionOption.ResponseHeadersRead);
        using var idle = await ConnectAsync(leader, "");
        using var half = await ConnectAsync(leader, "PUT /v1/registers/lamp HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Length: 100\r\n\r\nhalf");

        Assert.Equal(0, await cluster[leader].SignalAsync("TERM"));

        Assert.Contains("Group default: handed to", cluster[leader].Printed);
        Assert.Contains($"node {leader} ends", cluster[leader].Printed);
        cluster.Start(leader);
        await cluster.ReadyAsync(cluster.Ids);
    }

    [Fact]
    public async Task A_node_ends_although_the_others_are_dead_and_a_request_is_under_way()
    {
        await cluster.KillAsync("b", "c");
        using var http = new HttpClient();
        var write = http.PutAsync($"{cluster.Endpoint("a")}/v1/registers/lamp", new StringContent("on"));

        Assert.Equal(0, await cluster["a"].SignalAsync("TERM"));

        // The client learns that nobody knows the outcome, or that the connection ended.
        if (await Record.ExceptionAsync(() => write) is null)
            Assert.False((await write).IsSuccessStatusCode);
        cluster.Start(cluster.Ids);
        await cluster.ReadyAsync(cluster.Ids);
    }

    // After a start, the leader may be replaced until all nodes know that they hear each other.
    private async Task<string> AgreedLeaderAsync()
    {
        await Eventually.HoldsAsync(
            async () =>
            {
                var statuses = await Task.WhenAll(cluster.Ids.Select(cluster.StatusAsync));
                return statuses.SelectMany(status => status.GetProperty("peers").EnumerateArray()).All(HearsBoth)
                    && statuses.DistinctBy(status => status.GetProperty("leader").ToString()).Count() == 1;
            },
            () => "the nodes do not agree on who leads");
        return await cluster.LeaderAsync();

        static bool HearsBoth(JsonElement peer) =>
            peer.TryGetProperty("hears", out var hears) && hears.ValueKind == JsonValueKind.Array && hears.GetArrayLength() == 2;
    }

    private async Task<TcpClient> ConnectAsync(string id, string text)
    {
        var client = new TcpClient();
        await client.ConnectAsync(IPAddress.Loopback, new Uri(cluster.Endpoint(id)).Port);
        await client.GetStream().WriteAsync(Encoding.ASCII.GetBytes(text));
        return client;
    }
}
