using Paxos.Actors.Leases;
using Paxos.Actors.Monitoring;
using Paxos.Actors.Offline;
using Paxos.Actors.Platforms;
using Paxos.Protocol;
using Paxos.Protocol.Leases;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

/// <summary>What the operator of a restore or a recovery must choose: the kind of the new cluster, and a long grace period.</summary>
public sealed class RestoreChoicesSpec : IDisposable
{
    private readonly TemporaryDirectory folder = new();

    public void Dispose() => folder.Dispose();

    [Fact]
    public Task A_command_without_exactly_one_of_a_new_name_and_replace_is_refused() => VirtualTime.RunAsync(async () =>
    {
        await using var old = await Simulated.StartAsync("paxos.cluster = shop", nodes: 1);
        var platform = await BackUpAndStopAsync(old);
        (string? Name, bool Replaces, string Cause)[] rows =
        [
            (null, false, "Say whether the new cluster replaces the old one.*--cluster NEW-NAME.*--replace"),
            ("shop", false, "'shop' is the name of the old cluster.*--cluster NEW-NAME.*--replace"),
            ("trial", true, "replaces 'shop' keeps that name"),
            ("", false, "is no name of a cluster"),
        ];

        foreach (var ((name, replaces, cause), recovers) in rows.SelectMany(row => new[] { (row, false), (row, true) }))
        {
            var refused = await Assert.ThrowsAsync<ArgumentException>(
                () => BeginAsync(recovers, old, folder["new"], name, new() { Replace = replaces }, platform));
            Assert.Matches(cause, refused.Message);
            Assert.False(Directory.Exists(folder["new"]));
        }
    });

    [Theory]
    [InlineData(false, "trial")]
    [InlineData(true, "trial")]
    [InlineData(false, "shop")]
    [InlineData(true, "shop")]
    [Trait("Tier", "ci")]
    public Task Only_a_replacement_succeeds_the_old_cluster(bool recovers, string name) => VirtualTime.RunAsync(async () =>
    {
        await using var old = await Simulated.StartAsync("paxos.cluster = shop", nodes: 1);
        await old["a"].Register<string>("color").WriteAsync("blue");
        var (before, replaces) = (LineageOf(old["a"]), name == "shop");
        var platform = await BackUpAndStopAsync(old);
        await using var next = Simulated.Create($"paxos.cluster = {name}", nodes: 1);

        await BeginAsync(recovers, old, next.DirectoryOf("a"), name, new() { Replace = replaces }, platform);

        await next.Start("a").ReadyAsync();
        Assert.Equal("blue", (await next["a"].Register<string>("color").ReadAsync())!.Value);
        var after = LineageOf(next["a"]);
        Assert.Equal((replaces, !replaces), (after.Succeeds(before), after.IsUnrelatedTo(before)));
    });

    [Fact]
    [Trait("Tier", "ci")]
    public Task A_trial_that_meets_production_stops_no_node() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync("paxos.cluster = shop");
        await BackUpAsync(cluster["a"]);
        await cluster.StopAsync("a");
        cluster.Wipe("a");
        await cluster.RestoreAsync(folder["backup"], "a", clusterName: "trial");

        await cluster.Start("a", "paxos.cluster = trial").ReadyAsync();

        await cluster.UntilAsync(() => cluster.CountLines("a", "'shop'") > 0, "the trial has met production");
        await Eventually.SucceedsAsync(() => cluster["b"].Register<string>("color").WriteAsync("red"));
        Assert.All(cluster.Up, node => Assert.Equal(NodeState.Running, cluster[node].Status.State));
    });

    [Theory]
    [InlineData(false, "held", 600_000, "'long' has a timeout of 600 s.*--grace 600s")]
    [InlineData(true, "held", 600_000, "'long' has a timeout of 600 s.*--grace 600s")]
    [InlineData(true, "in a snapshot", 600_000, "'long' has a timeout of 600 s")]
    [InlineData(false, "awaited", 40_001, "'long' has a timeout of 41 s.*--grace 41s")]
    [InlineData(false, "held", 40_000, null)]
    [InlineData(false, "released", 600_000, null)]
    [InlineData(true, "released", 600_000, null)]
    [Trait("Tier", "ci")]
    public Task A_lock_that_may_outlast_the_default_grace_needs_an_explicit_one(
        bool recovers, string state, ulong timeoutMs, string? cause) => VirtualTime.RunAsync(async () =>
    {
        await using var old = await Simulated.StartAsync("paxos.leases = on", nodes: 1);
        await AcquireAsync(state is "awaited" ? "long" : "short", "other", 30_000);
        var ticket = LeaseAnswer.Decode(await AcquireAsync("long", "me", timeoutMs)).Ticket;
        if (state is "released")
            await ApplyAsync(new LeaseCommand.Release(ticket));
        if (state is "in a snapshot")
        {
            var leases = old["a"].Logs.All.Single(log => log.Group.ToString() == LeaseGroup.Name);
            (await leases.Client).Tell(new Actors.Log.TakeSnapshot(), Akka.Actor.ActorRefs.NoSender);
            await old.UntilAsync(() => leases.Board.SnapshotSlot == leases.Board.Applied, "a snapshot has the lock");
        }
        var platform = await BackUpAndStopAsync(old);
        await using var next = Simulated.Create("paxos.leases = on", nodes: 1);

        if (cause is not null)
            Assert.Matches(cause, (await Assert.ThrowsAsync<ArgumentException>(() => BeginWithAsync(grace: null))).Message);
        await BeginWithAsync(cause is null ? null : TimeSpan.FromSeconds(40));

        await next.Start("a").ReadyAsync();

        Task BeginWithAsync(TimeSpan? grace) =>
            BeginAsync(recovers, old, next.DirectoryOf("a"), name: null, new() { Replace = true, Grace = grace }, platform);

        Task<Value> AcquireAsync(string name, string owner, ulong ms) =>
            ApplyAsync(new LeaseCommand.Acquire(name, owner, 1, ms, Waits: true, ""));

        Task<Value> ApplyAsync(LeaseCommand command) => ((ILeaseSource)old["a"]).Leases!.ApplyAsync(command.Encode(), null, default);
    });

    private static Lineage LineageOf(PaxosExtension node) => node.Logs.Membership.State.InForce!.Configuration.Lineage;

    private Task BeginAsync(
        bool recovers, SimulatedCluster old, string directory, string? name, RestoreOptions options, Platform platform) => recovers
        ? ClusterRecovery.RunAsync(old.DirectoryOf("a"), directory, cluster: name, options: options, platform: platform)
        : PaxosBackup.RestoreAsync(platform, folder["backup"], directory, options, new NodeId("a"), name, protocol: null, default);

    private async Task BackUpAsync(PaxosExtension node)
    {
        using var file = File.Create(folder["backup"]);
        await node.BackupAsync(file);
    }

    private async Task<Platform> BackUpAndStopAsync(SimulatedCluster old)
    {
        await BackUpAsync(old["a"]);
        await old.CrashAsync("a");
        return old.CommandOn("a");
    }
}
