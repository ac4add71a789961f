using System.Net;
using System.Text.Json;

namespace Paxos.Node.Tests.Processes;

/// <summary>Real processes that keep their log with Raft.</summary>
[Collection(OneClusterAtATime.Name)]
[Trait("Tier", "ci")]
public sealed class RaftTests : IAsyncLifetime
{
    private const int WritesInARow = 20;

    private static readonly HttpClient Http = new() { Timeout = TimeSpan.FromSeconds(20) };

    private readonly ProcessCluster cluster = new("paxos.protocol = raft");
    private readonly SortedDictionary<string, string> written = [];

    public Task InitializeAsync() => cluster.InitializeAsync();

    public Task DisposeAsync() => cluster.DisposeAsync();

    [Fact]
    public async Task No_write_is_lost_when_the_leader_is_killed_and_then_all_nodes()
    {
        await WriteAsync();
        var group = (await cluster.StatusAsync("a")).GetProperty("groups")[0];
        Assert.Equal("raft", group.GetProperty("protocol").GetString());
        var term = group.GetProperty("term").GetUInt64();
        Assert.True(term > 0);

        var leader = await cluster.LeaderAsync();
        var writing = WriteAsync();
        await cluster.KillAsync(leader);
        await writing;
        await WriteAsync();
        var other = cluster.Ids.First(id => id != leader);
        Assert.True((await cluster.StatusAsync(other)).GetProperty("groups")[0].GetProperty("term").GetUInt64() > term);
        cluster.Start(leader);
        await cluster.ReadyAsync(leader);
        await EverythingIsThereAsync(leader);

        await cluster.KillAsync(cluster.Ids);
        cluster.Start(cluster.Ids);
        await cluster.ReadyAsync(cluster.Ids);
        foreach (var id in cluster.Ids)
            await EverythingIsThereAsync(id);
    }

    // Each write is repeated until a node confirms it.
    private async Task WriteAsync()
    {
        for (var i = 0; i < WritesInARow; i++)
        {
            var (key, value) = ($"key/{written.Count:d4}", $"value {written.Count}");
            var tries = 0;
            await Eventually.HoldsAsync(
                async () =>
                {
                    try
                    {
                        using var response = await Http.PutAsync(
                            $"{cluster.Endpoint(cluster.Ids[tries++ % cluster.Ids.Count])}/v1/registers/{key}", new StringContent(value));
                        return response.StatusCode is HttpStatusCode.OK or HttpStatusCode.Created;
                    }
                    catch (HttpRequestException)
                    {
                        return false;
                    }
                },
                () => $"{key} was not written");
            written.Add(key, value);
        }
    }

    private async Task EverythingIsThereAsync(string id)
    {
        var items = (await Http.GetFromJsonAsync<JsonElement>($"{cluster.Endpoint(id)}/v1/registers?prefix=key/&limit=1000")).GetProperty("items");
        Assert.Equal(
            written.Select(each => $"{each.Key}: {each.Value}"),
            items.EnumerateArray().Select(item =>
                $"{item.GetProperty("key").GetString()}: {System.Text.Encoding.UTF8.GetString(item.GetProperty("value").GetBytesFromBase64())}"));
    }
}
