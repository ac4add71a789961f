using System.Globalization;
using System.Text.Json;

namespace Paxos.Node.Tests.Processes;

[Collection(OneClusterAtATime.Name)]
[Trait("Tier", "ci")]
public sealed class RecoveryTests(CalmCluster cluster) : IClassFixture<CalmCluster>
{
    [Fact]
    public async Task One_disk_is_left_after_a_crash_under_load_and_has_everything_from_before_a_pause()
    {
        await using (var counters = new Counters(cluster, "recovery"))
        {
            await counters.MoreAnswersAsync(50);
            await counters.StopAsync();
            foreach (var name in (string[])["one", "two", "three"])
                await ProcessCluster.RunAsync(cluster.Endpoints, "decide", $"names/{name}", name);
            // Node c answers when it has applied everything.
            var before = await ItemsAsync();

            await using var load = new Counters(cluster, "load");
            await load.MoreAnswersAsync(50);
            await cluster.KillAsync(cluster.Ids);
            await load.StopAsync();

            var data = cluster.DataOf("c");
            var recovered = await CommandLineRun.Of("recover", data, "--replace", "--data", $"{data}-new");
            Assert.True(recovered.ExitCode == 0, recovered.Error);
            Assert.Contains("3 decisions", recovered.Output);
            Directory.Move(data, $"{data}-old");
            Directory.Move($"{data}-new", data);
            cluster.Start("c");
            await cluster.ReadyAsync("c");

            Assert.Equal(before, await ItemsAsync());
            foreach (var name in (string[])["one", "two", "three"])
                Assert.Equal(name, await ReadAsync("decide", $"names/{name}", "another value"));
            // The node had at least the writes that another majority acknowledged without it, and none that nobody sent.
            var counted = 0L;
            foreach (var key in load.Keys)
                counted += long.Parse(await ReadAsync("get", key), CultureInfo.InvariantCulture);
            Assert.InRange(counted, 1, load.Acknowledged + load.Unknown);
        }

        // The other disks were not lost after all.
        cluster.Start("a", "b");
        foreach (var id in (string[])["a", "b"])
            await cluster[id].WaitForLineAsync("belongs to a cluster that was lost");
        await ProcessCluster.RunAsync(cluster.Endpoint("c"), "set", "still", "there");
    }

    // With their versions.
    private async Task<string> ItemsAsync() =>
        JsonElement.Parse(await ReadAsync("get", "--prefix", "recovery/", "--json")).GetProperty("items").GetRawText();

    private Task<string> ReadAsync(params string[] command) => ProcessCluster.RunAsync(cluster.Endpoint("c"), command);
}
