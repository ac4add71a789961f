using Paxos.Actors.Exceptions;
using Paxos.Actors.Offline;
using Paxos.Actors.Storage;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

/// <summary>A node has all its data after the operator has put back one of its small files.</summary>
[Trait("Tier", "ci")]
public sealed class SmallFilesSpec
{
    // With the defaults, a node would also start without its files.
    private const string Settings = "paxos.protocol = raft\npaxos.registers.groups = 3";

    private static readonly string[] Keys = [.. Enumerable.Range(0, 12).Select(number => $"key-{number}")];

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Even_the_earliest_copy_restores_the_identity(bool isMissing) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create(Settings);
        cluster.Start("c");
        var file = Path.Combine(cluster.DirectoryOf("c"), DataDirectory.IdentityName);
        var earliest = File.ReadAllBytes(file);
        cluster.Start("a");
        cluster.Start("b");
        var names = await WriteAndStopAsync(cluster);
        var latest = File.ReadAllBytes(file);
        Assert.NotEqual(earliest, latest);
        if (isMissing)
            File.Delete(file);
        else
            Damage(file);
        AssertAdvice(cluster, atStart: "Restore that file", ofDoctor: "Restore it from any copy");

        File.WriteAllBytes(file, earliest);

        await AssertDataAsync(cluster, names);
        Assert.Equal(latest, File.ReadAllBytes(file));
    });

    [Theory]
    [InlineData(ProtocolsFile.Name)]
    [InlineData(RegisterGroupsFile.Name)]
    public Task The_file_of_a_peer_replaces_a_damaged_one(string name) => VirtualTime.RunAsync(async () =>
    {
        const string Advice = "copy it from another node of this cluster";
        await using var cluster = await Simulated.StartAsync(Settings);
        var names = await WriteAndStopAsync(cluster);
        var file = Path.Combine(cluster.DirectoryOf("c"), name);
        Damage(file);
        AssertAdvice(cluster, atStart: Advice, ofDoctor: Advice);

        File.Copy(Path.Combine(cluster.DirectoryOf("b"), name), file, overwrite: true);

        await AssertDataAsync(cluster, names);
    });

    // Node b misses the writes and a stays down afterwards, so the data must come from c.
    private static async Task<List<string>> WriteAndStopAsync(SimulatedCluster cluster)
    {
        await cluster.ReadyAsync();
        await cluster.StopAsync("b");
        await cluster.ReadyAsync();
        foreach (var key in Keys)
            await cluster["a"].Register<string>(key).WriteAsync(key);
        var names = await cluster.DecideManyAsync(3);
        await Task.WhenAll(cluster.Up.Select(cluster.StopAsync));
        return names;
    }

    private static void Damage(string file)
    {
        var bytes = File.ReadAllBytes(file);
        bytes[^3] ^= 1;
        File.WriteAllBytes(file, bytes);
    }

    private static void AssertAdvice(SimulatedCluster cluster, string atStart, string ofDoctor)
    {
        Assert.Contains(atStart, Assert.Throws<PaxosConfigurationException>(() => cluster.Start("c")).Message, StringComparison.Ordinal);
        using var scratch = new TemporaryDirectory();
        using var offline = OfflineNode.Open(cluster.DirectoryOf("c"), scratch.Path);
        Assert.Contains(ofDoctor, Assert.Single(offline.Problems).WayOut, StringComparison.Ordinal);
    }

    private static async Task AssertDataAsync(SimulatedCluster cluster, List<string> names)
    {
        cluster.Start("b");
        cluster.Start("c");
        await cluster.ReadyAsync();
        foreach (var key in Keys)
            Assert.Equal(key, (await cluster["c"].Register<string>(key).ReadAsync())?.Value);
        await cluster.AssertDecidedAsync("c", names);
    }
}
