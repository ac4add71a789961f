namespace Paxos.Node.Tests.Processes;

[Collection(OneClusterAtATime.Name)]
[Trait("Tier", "ci")]
public sealed class BackupTests(CalmCluster cluster) : IClassFixture<CalmCluster>
{
    [Fact]
    public async Task A_backup_under_load_has_every_acknowledged_write_and_begins_a_new_cluster()
    {
        var file = Path.Combine(Path.GetDirectoryName(cluster.DataOf("a"))!, "today.backup");
        await using var counters = new Counters(cluster, "backup");
        foreach (var name in (string[])["one", "two", "three"])
        {
            await ProcessCluster.RunAsync(cluster.Endpoints, "set", $"keys/{name}", name);
            await ProcessCluster.RunAsync(cluster.Endpoints, "decide", $"names/{name}", name);
        }
        await counters.MoreAnswersAsync(30);
        var acknowledged = counters.Acknowledged;
        Assert.Contains("3 decisions", await ProcessCluster.RunAsync(cluster.Endpoints, "backup", file));
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, new FileInfo(file).UnixFileMode);
        await counters.MoreAnswersAsync(30);
        await counters.StopAsync();
        await cluster.KillAsync(cluster.Ids);

        Directory.Delete(cluster.DataOf("a"), recursive: true);
        var restored = await CommandLineRun.Of("restore", file, "--replace", "--id", "a", "--data", cluster.DataOf("a"));
        Assert.True(restored.ExitCode == 0, restored.Error);
        cluster.Start("a");
        await cluster.ReadyAsync("a");

        var counted = 0L;
        foreach (var key in counters.Keys)
            counted += long.Parse(await ReadAsync("get", key), System.Globalization.CultureInfo.InvariantCulture);
        Assert.InRange(counted, acknowledged, counters.Acknowledged + counters.Unknown);
        foreach (var name in (string[])["one", "two", "three"])
        {
            Assert.Equal(name, await ReadAsync("get", $"keys/{name}"));
            Assert.Equal(name, await ReadAsync("decide", $"names/{name}", "another value"));
        }
    }

    private Task<string> ReadAsync(params string[] command) => ProcessCluster.RunAsync(cluster.Endpoint("a"), command);
}
