using System.Text;
using Paxos.Actors.Storage;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

public sealed class ScrubSpec
{
    [Theory]
    [InlineData(0)]
    [InlineData(100_000)]
    public Task The_scrub_keeps_its_rate(int rate) => VirtualTime.RunAsync(async () =>
    {
        // Half of the rate is for the segments and snapshots. With another journal, this node would have no such file.
        await using var cluster = await Simulated.StartAsync(
            $"{SpecJournal.Segments}\npaxos.scrub {{ bytes-per-second = {rate}, pause = 1ms }}", nodes: 1);
        await cluster.DecideManyAsync(200, new string('n', 400));
        var before = cluster["a"].Damage.ScrubbedBytes.Value;
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(30));
        Assert.InRange(cluster["a"].Damage.ScrubbedBytes.Value - before, 15 * rate, 33 * rate);
    });

    [Fact]
    public Task An_idle_node_writes_its_damaged_snapshot_again() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(
            "paxos.scrub.pause = 1s\npaxos.log { snapshot-every-slots = 25, snapshot-soonest-slots = 25 }", nodes: 1);
        for (var i = 0; i < 30; i++)
            await cluster["a"].Register<string>("key").WriteAsync($"{DamagedFile.Mark}-value");
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(5));
        new DamagedFile(cluster.DirectoryOf("a"), "snapshot").Strike("bit");
        await cluster.RepairedAsync("a");
    });

    [Theory]
    [InlineData("paxos", "log-acceptor")]
    public Task An_idle_node_repairs_the_records_of_each_role(string protocol, string role) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(
            $"{SpecJournal.Segments}\npaxos.protocol = {protocol}\npaxos.scrub.pause = 1s", nodes: 1);
        await cluster["a"].Register<string>("lamp").WriteAsync("on");
        await cluster["a"].DecideAsync("color", "blue");

        // The second time, the damage is in the records that the first repair has written.
        for (var repairs = 1; repairs <= 2; repairs++)
        {
            await VirtualTime.DelayAsync(TimeSpan.FromSeconds(3));
            var before = cluster.CountLines("a", "is repaired");
            DamageRecordsOf(role, Path.Combine(cluster.DirectoryOf("a"), DataDirectory.Segments));
            await cluster.UntilAsync(
                () => cluster.CountLines("a", "is repaired") > before && cluster["a"].Status.Notices is [], $"repair {repairs} is done");
        }

        await cluster.RestartAsync("a");
        await cluster.ReadyAsync();
        Assert.Equal("on", (await cluster["a"].Register<string>("lamp").ReadAsync())?.Value);
        Assert.Equal("blue", await cluster["a"].DecideAsync("color", "red"));
    });

    [Theory]
    [InlineData("paxos", "log-proposer")]
    [InlineData("raft", "log-server")]
    [InlineData("paxos", "acceptor")]
    [InlineData("paxos", "learner")]
    [Trait("Tier", "ci")]
    public Task An_idle_node_repairs_the_records_of_each_role_in_more_cases(string protocol, string role) =>
        An_idle_node_repairs_the_records_of_each_role(protocol, role);

    [Fact]
    public Task Damage_that_the_node_cannot_repair_stays_in_its_status_with_the_remedy() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(
            $"{SpecJournal.Segments}\npaxos.protocol = raft\npaxos.scrub.pause = 1s", nodes: 1);
        var file = Path.Combine(cluster.DirectoryOf("a"), ProtocolsFile.Name);
        var intact = await File.ReadAllBytesAsync(file);
        await File.WriteAllBytesAsync(file, intact[..^3]);
        await cluster.NoticedAsync("a", $"{file} is damaged, so the node would not start again. Restore it");
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(5));
        Assert.Equal((1, true), (cluster.CountLines("a", "is damaged"), cluster["a"].Status.IsReady));

        await File.WriteAllBytesAsync(file, intact);
        await cluster.RepairedAsync("a");
    });

    // Flips a bit in each frame that names the role.
    private static void DamageRecordsOf(string role, string folder)
    {
        var flipped = 0;
        foreach (var path in Directory.GetFiles(folder, $"*{SegmentFiles.Extension}"))
        {
            using var file = File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite | FileShare.Delete);
            var bytes = new byte[RandomAccess.GetLength(file)];
            RandomAccess.Read(file, bytes, 0);
            var header = SegmentHeader.Unchecked(bytes);
            for (var at = SegmentHeader.Bytes; Frames.IntactAt(bytes, at, header) is { } length; at += Frames.Padded(length))
            {
                if (bytes.AsSpan(at, length).IndexOf(Encoding.UTF8.GetBytes($"/{role}")) < 0)
                    continue;
                RandomAccess.Write(file, [(byte)(bytes[at + length - 2] ^ 1)], at + length - 2);
                flipped++;
            }
        }
        Assert.True(flipped > 0, $"The segments have no record of the {role}.");
    }
}
