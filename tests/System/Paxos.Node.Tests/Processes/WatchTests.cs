using System.Net;

namespace Paxos.Node.Tests.Processes;

[Collection(OneClusterAtATime.Name)]
[Trait("Tier", "ci")]
public sealed class WatchTests(ProcessCluster cluster) : IClassFixture<ProcessCluster>
{
    private static readonly HttpClient Http = new() { Timeout = TimeSpan.FromSeconds(20) };

    private int writes;

    [Fact]
    public async Task A_watch_loses_no_change_and_tells_none_twice_while_its_nodes_are_killed()
    {
        await WriteAsync("c", 5);
        await using var watch = new NodeProcess("watch", "--prefix", "w/", "--from", "0", "--endpoints", cluster.Endpoints);
        await ToldAllAsync(watch);
        // The watch skips nodes that answer slowly, so any node may serve it.
        foreach (var killed in cluster.Ids)
        {
            var other = cluster.Ids.Last(id => id != killed);
            await WriteAsync(other, 10);
            await cluster.KillAsync(killed);
            await WriteAsync(other, 10);
            await ToldAllAsync(watch);
            cluster.Start(killed);
            await cluster.ReadyAsync(killed);
        }

        await watch.WaitForLineAsync("has stopped sending changes");
        Assert.Equal(0, await watch.SignalAsync("INT"));
        Assert.Equal(writes, Puts(watch).Count);
    }

    // The watch must report the writes in order.
    private Task ToldAllAsync(NodeProcess watch) => Eventually.HoldsAsync(
        () => Task.FromResult(Puts(watch).SequenceEqual(Enumerable.Range(0, writes).Select(i => $"w/{i % 7} {i}"))),
        () => $"{writes} writes, and the watch told:\n{watch.Printed}");

    private static List<string> Puts(NodeProcess watch) =>
        [.. watch.Printed.Split('\n').Where(line => line.StartsWith("put ", StringComparison.Ordinal)).Select(line => line.Split(' ', 3)[2])];

    private async Task WriteAsync(string id, int count)
    {
        for (var end = writes + count; writes < end; writes++)
        {
            // With one idempotency key, the write happens only once, even if some attempts are not answered.
            var once = $"watch-{writes}";
            var said = "";
            await Eventually.HoldsAsync(
                async () =>
                {
                    using var request = new HttpRequestMessage(HttpMethod.Put, $"{cluster.Endpoint(id)}/v1/registers/w/{writes % 7}")
                    {
                        Content = new StringContent($"{writes}"),
                        Headers = { { "Idempotency-Key", once } },
                    };
                    using var response = await Http.SendAsync(request);
                    said = $"{response.StatusCode} {await response.Content.ReadAsStringAsync()}";
                    return response.StatusCode is HttpStatusCode.OK or HttpStatusCode.Created;
                },
                () => $"write {writes} at {id}: {said}");
        }
    }
}
