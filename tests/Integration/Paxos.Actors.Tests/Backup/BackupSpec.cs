using Paxos.Actors.Exceptions;
using Paxos.Protocol;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

public sealed class BackupSpec : IDisposable
{
    private static readonly NodeId A = new("a");

    private readonly string file = Path.Combine(Path.GetTempPath(), $"paxos-{Guid.NewGuid():n}.backup");

    public void Dispose() => File.Delete(file);

    [Fact]
    [Trait("Tier", "ci")]
    public Task A_backup_has_the_decisions_that_an_earlier_release_left_in_the_journals() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create("paxos.decisions.page-names = 7");
        var names = cluster.InstallOld(count: 20);
        await cluster.StartAllAsync();
        await BackUpAsync(cluster["b"]);
        using var archive = File.OpenRead(file);
        using var backup = Backups.BackupFile.Open(archive);
        Assert.Equal(names.Select(name => (name, name)).Order(), backup.ReadDecisions().Order());
    });

    [Theory]
    [InlineData("paxos.protocol = paxos")]
    public Task A_new_cluster_begins_with_the_registers_and_decisions_of_a_backup(string protocol) => VirtualTime.RunAsync(async () =>
    {
        ulong newest;
        await using (var old = await Simulated.StartAsync(protocol))
        {
            // The log of the new cluster must go on after all these slots.
            for (var i = 0; i < 30; i++)
                await old["a"].Register<int>($"number/{i}").WriteAsync(i);
            await old["a"].Register<string>("color").WriteAsync("blue");
            Assert.Equal("square", await old["b"].DecideAsync("shape", "square"));
            Assert.Equal("3", await old["c"].DecideAsync("corners/of a triangle", "3"));
            await BackUpAsync(old["b"]);
            newest = (await old["a"].Register<string>("color").WriteAsync("red")).Version;
            await old["a"].DecideAsync("size", "large");
        }

        await using var restored = Simulated.Create(protocol);
        var summary = await restored.RestoreAsync(file, "a");
        Assert.Equal(2, summary.Decisions);
        restored.Start("a");
        await restored["a"].ReadyAsync();

        var color = restored["a"].Register<string>("color");
        Assert.Equal("blue", (await color.ReadAsync())!.Value);
        Assert.Equal("square", await restored["a"].ReadDecisionAsync("shape"));
        Assert.Equal("3", await restored["a"].DecideAsync("corners/of a triangle", "4"));
        Assert.Null(await restored["a"].ReadDecisionAsync("size"));
        // A client of the old cluster may remember this version.
        Assert.True((await color.WriteAsync("green")).Version > newest);

        foreach (var node in (string[])["b", "c"])
        {
            restored.Start(node, Simulated.Joins);
            await AddAsync(restored, node);
        }
        await Eventually.HoldsAsync(
            () => restored.Up.All(node => restored[node].Status.Groups[0].Voters.Count == 3), () => restored["c"].Status.ToString());
        // The new voters must have taken over the decisions before the first node stops.
        await restored.ReadyAsync();
        await restored.CrashAsync("a");
        await Eventually.HoldsAsync(() => restored["b"].Status.IsReady, () => restored["b"].Status.ToString());
        Assert.Equal(29, (await restored["b"].Register<int>("number/29").ReadAsync())!.Value);
        Assert.Equal("green", (await restored["b"].Register<string>("color").ReadAsync())!.Value);
        Assert.Equal("square", await restored["c"].DecideAsync("shape", "round"));
    });

    [Theory]
    [InlineData("paxos.protocol = raft")]
    [Trait("Tier", "ci")]
    public Task A_new_cluster_begins_with_the_registers_and_decisions_of_a_backup_in_more_cases(string protocol) =>
        A_new_cluster_begins_with_the_registers_and_decisions_of_a_backup(protocol);

    [Fact]
    public Task A_damaged_backup_is_refused_and_the_directory_stays_as_it_is() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(nodes: 1);
        await cluster["a"].Register<string>("color").WriteAsync("blue");
        await cluster["a"].DecideAsync("shape", "square");
        await BackUpAsync(cluster["a"]);
        var whole = await File.ReadAllBytesAsync(file);
        var summary = PaxosBackup.Check(file);
        var unused = $"{cluster.DirectoryOf("a")}-new";

        foreach (var length in (int[])[0, 1, whole.Length / 2, whole.Length - 1])
        {
            await File.WriteAllBytesAsync(file, whole[..length]);
            await Assert.ThrowsAsync<InvalidDataException>(() => PaxosBackup.RestoreAsync(file, unused, A, "trial"));
        }
        for (var position = 0; position < whole.Length; position += 7)
        {
            byte[] altered = [.. whole];
            altered[position] ^= 0x10;
            await File.WriteAllBytesAsync(file, altered);
            try
            {
                // Some bytes have no meaning, such as the time of an entry.
                Assert.Equal(summary, PaxosBackup.Check(file));
            }
            catch (InvalidDataException)
            {
            }
        }
        Assert.False(Directory.Exists(unused));

        await File.WriteAllBytesAsync(file, whole);
        var refused = await Assert.ThrowsAsync<IOException>(() => PaxosBackup.RestoreAsync(file, cluster.DirectoryOf("a"), A, "trial"));
        Assert.Contains("is not empty", refused.Message, StringComparison.Ordinal);
    });

    private async Task BackUpAsync(PaxosExtension node)
    {
        await using var stream = File.Create(file);
        await node.BackupAsync(stream);
    }

    // The first node must have heard of the new one.
    private static Task AddAsync(SimulatedCluster cluster, string node) => Eventually.HoldsAsync(
        async () =>
        {
            try
            {
                await cluster["a"].Members.AddAsync(node);
            }
            catch (MembershipRefusedException)
            {
                return false;
            }
            return true;
        },
        () => $"{node} is not a member");
}
