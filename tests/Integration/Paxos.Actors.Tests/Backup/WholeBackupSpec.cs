using Paxos.Actors.Exceptions;
using Paxos.Actors.Leases;
using Paxos.Protocol;
using Paxos.Protocol.Leases;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

/// <summary>Backups while the members host different groups. The leases stand for any state machine.</summary>
[Trait("Tier", "ci")]
public sealed class WholeBackupSpec
{
    private const string Leases = "paxos.leases = on";

    /// <param name="before">The nodes that host the group when the cluster forms.</param>
    /// <param name="after">The nodes that host it at the backup.</param>
    /// <param name="expected">For a, b and c: the backup is whole, omits the group, or is refused. Or the node is down.</param>
    [Theory]
    [InlineData("abc", "bc", "refused whole whole")]
    [InlineData("", "bc", "refused whole whole")]
    [InlineData("", "a", "omits omits omits")]
    [InlineData("abc", "a", "refused refused refused")]
    [InlineData("ab", "a", "refused refused refused")]
    [InlineData("abc", "a", "refused refused refused", "paxos.protocol = raft")]
    [InlineData("b", "a", "omits omits omits")]
    [InlineData("abc", "", "omits omits omits")]
    [InlineData("abc", "bc", "refused refused down")]
    // Node b cannot know whether the group has begun on a and c.
    [InlineData("", "a", "omits refused down")]
    public Task A_backup_omits_only_a_group_that_never_began_or_has_no_host(
        string before, string after, string expected, string settings = "") =>
        VirtualTime.RunAsync(async () =>
        {
            await using var cluster = Simulated.Create(settings);
            foreach (var node in cluster.Names)
                cluster.Start(node, before.Contains(node, StringComparison.Ordinal) ? Leases : "");
            await cluster.ReadyAsync();
            if (before.Length > 1)
                await Eventually.SucceedsAsync(() => AcquireAsync(cluster["a"]));
            if (expected.EndsWith("down", StringComparison.Ordinal))
                await cluster.CrashAsync("c");
            foreach (var node in cluster.Up.ToList())
                await cluster.RestartAsync(node, more: after.Contains(node, StringComparison.Ordinal) ? Leases : "paxos.leases = off");
            await VirtualTime.DelayAsync(TimeSpan.FromSeconds(10));

            var results = new List<string>();
            foreach (var node in cluster.Names)
                results.Add(cluster.Up.Contains(node) ? await BackUpAsync(cluster[node]) : "down");

            Assert.Equal(expected, string.Join(' ', results));
        });

    [Fact]
    public Task A_node_that_has_just_started_without_a_group_refuses_until_it_has_the_group_again() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(Leases);
        await Eventually.SucceedsAsync(() => AcquireAsync(cluster["a"]));

        var node = await cluster.RestartAsync("a", more: "paxos.leases = off");

        await cluster.UntilAsync(
            async () => (await Assert.ThrowsAsync<NotAppliedException>(() => node.BackupAsync(Stream.Null))).Message
                .Contains($"which other members may serve: {LeaseGroup.Name}.", StringComparison.Ordinal),
            "a names the group");
        await (await cluster.RestartAsync("a", more: Leases)).ReadyAsync();
        Assert.Equal("whole", await BackUpAsync(cluster["a"]));
    });

    [Theory]
    [InlineData("b", Leases, "whole")]
    [InlineData("a", "paxos.leases = off", "omits")]
    public Task Each_remedy_for_a_group_on_a_minority_ends_the_refusal(string node, string more, string expected) =>
        VirtualTime.RunAsync(async () =>
        {
            await using var cluster = await Simulated.StartAsync(Leases);
            await Eventually.SucceedsAsync(() => AcquireAsync(cluster["a"]));
            foreach (var other in (string[])["b", "c"])
                await cluster.RestartAsync(other, more: "paxos.leases = off");
            await VirtualTime.DelayAsync(TimeSpan.FromSeconds(10));
            var refusal = await Assert.ThrowsAsync<NotAppliedException>(() => cluster["c"].BackupAsync(Stream.Null));
            Assert.Contains($"only a minority of the voters hosts: {LeaseGroup.Name}.", refusal.Message, StringComparison.Ordinal);

            await cluster.RestartAsync(node, more: more);
            await VirtualTime.DelayAsync(TimeSpan.FromSeconds(10));

            Assert.Equal(expected, await BackUpAsync(cluster["a"]));
        });

    private static Task<Value> AcquireAsync(ILeaseSource node) =>
        node.Leases!.ApplyAsync(new LeaseCommand.Acquire("job", "me", 1, 30_000, Waits: false, "").Encode(), null, default);

    private static async Task<string> BackUpAsync(PaxosExtension node)
    {
        using var file = new MemoryStream();
        try
        {
            await node.BackupAsync(file);
        }
        catch (NotAppliedException) when (file.Length == 0)
        {
            return "refused";
        }
        using var backup = Backups.BackupFile.Open(file);
        var isWhole = backup.Contents.Groups.Contains(LeaseGroup.Name);
        Assert.Equal(isWhole ? [] : [LeaseGroup.Name], backup.Omitted);
        return isWhole ? "whole" : "omits";
    }
}
