using Paxos.Actors.Exceptions;
using Paxos.Protocol.Membership;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests.Deployments;

public sealed class MachineVersionsSpec
{
    private static readonly Release Plain = new();
    private static readonly Release One = new() { NewestVersion = 1 };
    private static readonly Release Two = new() { NewestVersion = 2 };

    [Theory]
    [InlineData("paxos.protocol = paxos")]
    public Task An_app_rolls_out_rolls_back_and_rolls_out_again(string protocol) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(protocol, setup: Plain.Setup);
        await cluster.RollAsync(One, nodes: ["a", "b"]);
        Assert.Equal("tea", await cluster.ShopAt("a").ApplyAsync("tea"));
        await cluster.RollAsync(Plain, nodes: ["a", "b"]);
        Assert.Equal("cup", await cluster.ShopAt("b").ApplyAsync("cup"));

        await cluster.RollAsync(One);
        Assert.Equal("1:POT", await cluster.ShopAt("c").ApplyAsync("1:pot"));

        // The replay applies the old entries with the old behavior.
        await cluster.RestartTogetherAsync();
        foreach (var node in cluster.Names)
        {
            Assert.Equal(("tea, cup, version 1, 1:POT", 1), (await cluster.ItemsAsync(node), cluster.ShopStatus(node).Version));
            Assert.Empty(cluster[node].Status.Notices);
        }
    });

    [Theory]
    [InlineData("paxos.protocol = raft")]
    [Trait("Tier", "ci")]
    public Task An_app_rolls_out_rolls_back_and_rolls_out_again_in_more_cases(string protocol) =>
        An_app_rolls_out_rolls_back_and_rolls_out_again(protocol);

    [Fact]
    [Trait("Tier", "ci")]
    public Task A_command_is_refused_on_every_path_until_its_version_is_in_force() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(setup: Plain.Setup);
        await cluster.RollAsync(One, nodes: ["a", "b"]);
        await cluster.CrashAsync("c");
        var client = cluster.StartApp(setup: Plain.Setup).StateMachine<string, string>(Shop.Name);
        await Eventually.SucceedsAsync(() => client.ApplyAsync("cup", "first"));

        foreach (var machine in new[] { cluster.ShopAt("a"), client })
        {
            await using var session = await machine.OpenSessionAsync(TimeSpan.FromSeconds(30));
            await RefusedAsync(() => machine.ApplyAsync("1:plain"));
            await RefusedAsync(() => machine.ApplyAsync("1:keyed", "key"));
            await RefusedAsync(() => session.ApplyAsync("1:in a session"));
            await session.ApplyAsync("tea");
        }
        Assert.Equal("cup, tea, tea", await cluster.ItemsAsync("b"));

        static async Task RefusedAsync(Func<Task> call) =>
            Assert.Contains("needs version 1", (await Assert.ThrowsAsync<NotAppliedException>(call)).Message, StringComparison.Ordinal);
    });

    [Theory]
    [MemberData(nameof(Simulated.Protocols), MemberType = typeof(Simulated))]
    [Trait("Tier", "ci")]
    public Task The_status_names_the_member_that_holds_a_version_back(string protocol) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(protocol, setup: One.Setup);
        await cluster.RollAsync(Two, nodes: ["a", "b"]);
        await NoticeAsync("stays at version 1, although this node has version 2, because the NewestVersion of node c is 1.");
        await cluster.CrashAsync("c");
        await NoticeAsync("because node c is not heard.");

        await cluster["a"].Members.RemoveAsync("c");
        await cluster.UntilAsync(() => cluster.ShopStatus("a").Version == 2, "version 2 is in force");
        Assert.Empty(cluster["a"].Status.Notices);

        Task NoticeAsync(string end) => cluster.UntilAsync(
            () => cluster["a"].Status.Notices.Any(notice => notice.EndsWith(end, StringComparison.Ordinal)), $"a says: {end}");
    });

    [Fact]
    public Task A_new_cluster_takes_every_step_and_its_first_command_waits_for_that() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create(setup: Two.Setup);
        var late = cluster.Network.Lose(
            envelope => envelope.Message is Pong && $"{envelope.From.Id}{envelope.To.Id}".Contains('c'));
        foreach (var node in cluster.Names)
            cluster.Start(node);
        await cluster["a"].ReadyAsync();
        Assert.Equal(0, cluster.ShopStatus("a").Version);
        var first = cluster.ShopAt("a").ApplyAsync("2:tea");
        await VirtualTime.DelayAsync(TimeSpan.FromMilliseconds(100));
        Assert.False(first.IsCompleted);
        late.Stop();

        Assert.Equal("2:TEA", await first);
        Assert.Equal("version 1, version 2, 2:TEA", await cluster.ItemsAsync("b"));
        var tooNew = await Assert.ThrowsAsync<NotAppliedException>(() => cluster.ShopAt("a").ApplyAsync("3:tea"));
        Assert.Contains("the NewestVersion of node a is 2", tooNew.Message, StringComparison.Ordinal);
        await Assert.ThrowsAsync<ArgumentException>(() => cluster.ShopAt("a").ApplyAsync("unknown version"));
    });

    [Fact]
    [Trait("Tier", "ci")]
    public Task A_member_without_the_machine_holds_no_version_back() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(setup: Plain.Setup);
        await cluster.DeployAsync("c", PaxosSetup.Empty);
        await cluster.RollAsync(One, nodes: ["a", "b"]);

        Assert.Equal("1:TEA", await cluster.ShopAt("a").ApplyAsync("1:tea"));
    });

    [Theory]
    [InlineData("paxos", "entry")]
    [InlineData("raft", "entry")]
    [InlineData("paxos", "own snapshot")]
    [InlineData("paxos", "other snapshot")]
    [InlineData("raft", "other snapshot")]
    [Trait("Tier", "ci")]
    public Task A_node_that_is_rolled_back_too_far_stops_and_continues_with_the_newer_release(string protocol, string meets) =>
        VirtualTime.RunAsync(async () =>
    {
        var settings = $"paxos.protocol = {protocol}\n{(meets == "entry" ? "" : ShopCalls.Compacting)}";
        await using var cluster = await Simulated.StartAsync(settings, setup: Plain.Setup);
        await cluster.ShopAt("a").ApplyAsync("tea");
        await cluster.RollAsync(One, nodes: ["a", "b"]);
        // c offers the version, but does not hear that it comes into force.
        var unheard = cluster.Network.Lose(envelope => meets == "other snapshot" && $"{envelope.To.Id} {envelope.Group}" == "c shop");
        await cluster.DeployAsync("c", One.Setup);
        await cluster.UntilAsync(() => cluster.ShopStatus("a").Version == 1, "version 1 is in force");
        await cluster.FillAsync("a");
        await cluster.CrashAsync("c");
        unheard.Stop();
        Assert.Equal(meets == "own snapshot", cluster.SnapshotsOfShop("c", "").Length > 0);
        var chunks = cluster.Network.Watch<Protocol.Log.SnapshotChunk>(to: "c");

        await cluster.DeployAsync("c", Plain.Setup);
        var reason = await cluster.StoppedAsync("c");
        Assert.Contains("uses version 1 of its state machine, but the NewestVersion of this node is 0", reason, StringComparison.Ordinal);
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(5));
        Assert.Equal(meets == "other snapshot" ? 1 : 0, chunks.Fired);
        await Assert.ThrowsAsync<NotAppliedException>(() => cluster.ShopAt("c").ApplyAsync("cup"));
        await cluster["c"].Register<int>("other group").WriteAsync(1);

        await cluster.RollAsync(One, nodes: "c");
        Assert.Equal(await cluster.ItemsAsync("a"), await cluster.ItemsAsync("c"));
    });

    [Fact]
    public Task A_snapshot_from_before_the_version_lets_the_app_roll_back() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(ShopCalls.Compacting, setup: Plain.Setup);
        await cluster.RollAsync(One, nodes: "a");
        await cluster.FillAsync("a");
        Assert.NotEmpty(cluster.SnapshotsOfShop("a", ""));

        await cluster.RollAsync(Plain, nodes: "a");
        Assert.Equal(await cluster.ItemsAsync("b"), await cluster.ItemsAsync("a"));
    });

    [Fact]
    [Trait("Tier", "ci")]
    public Task A_migration_that_throws_stops_the_nodes_until_a_release_fixes_it() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(setup: Plain.Setup);
        await cluster.ShopAt("a").ApplyAsync("tea");
        await cluster.RollAsync(One with { FailsToMigrate = true }, nodes: ["a", "b"]);
        await cluster.DeployAsync("c", (One with { FailsToMigrate = true }).Setup);
        var reason = await cluster.StoppedAsync("a");
        Assert.Contains("UseVersion(1) has failed: System.InvalidOperationException: The migration", reason, StringComparison.Ordinal);

        foreach (var node in cluster.Names)
            await cluster.DeployAsync(node, One.Setup);
        Assert.Equal("tea, version 1", await cluster.ItemsAsync("b"));
    });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [Trait("Tier", "ci")]
    public Task A_release_that_cannot_read_a_snapshot_stops_until_another_one_can(bool isOwnSnapshot) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(ShopCalls.Compacting, setup: Plain.Setup);
        if (!isOwnSnapshot)
            await cluster.CrashAsync("c");
        await Eventually.SucceedsAsync(() => cluster.ShopAt("a").ApplyAsync("tea", "key"));
        await cluster.FillAsync("a");

        await cluster.DeployAsync("c", new Release { FailsToRestore = true }.Setup);
        Assert.Contains("cannot restore an intact snapshot of group shop", await cluster.StoppedAsync("c"), StringComparison.Ordinal);
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(5));
        Assert.Single(cluster.Lines("c", "This format is unknown"));

        await cluster.RollAsync(Plain, nodes: "c");
        Assert.Equal(await cluster.ItemsAsync("a"), await cluster.ItemsAsync("c"));
    });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public Task A_restored_or_recovered_cluster_keeps_the_version(bool isBackup) => VirtualTime.RunAsync(async () =>
    {
        using var folder = new TemporaryDirectory();
        await using var old = await Simulated.StartAsync(nodes: 1, setup: One.Setup);
        await old.ShopAt("a").ApplyAsync("1:tea");
        using (var backup = File.Create(folder["backup"]))
            await old["a"].BackupAsync(backup);
        await old.CrashAsync("a");
        await using var next = Simulated.Create(nodes: 1, setup: Plain.Setup);
        await (isBackup ? next.RestoreAsync(folder["backup"], "a") : next.RecoverAsync(old.DirectoryOf("a"), "a"));

        next.Start("a");
        Assert.Contains("uses version 1", await next.StoppedAsync("a"), StringComparison.Ordinal);
        await next.RollAsync(Two);
        await next.ShopAt("a").ApplyAsync("2:cup");
        Assert.Equal("version 1, 1:TEA, version 2, 2:CUP", await next.ItemsAsync("a"));
    });
}
