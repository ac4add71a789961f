using Akka.Actor;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Log;
using Paxos.Actors.Registers;
using Paxos.Actors.Roles;
using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.TestKit.Clusters;
using Paxos.TestKit.Runtime;
using static Paxos.Actors.Tests.CallLoops;

namespace Paxos.Actors.Tests;

/// <summary>A client is served whenever a member that it reaches is served, and waits at most a second longer.</summary>
public sealed class SickMemberSpec
{
    private const string FixedLeaders = "paxos.election.spread-leaders = off";

    private static readonly PaxosSetup Setup = PaxosSetup.Empty.WithMachine("count", () => new Sum());

    public static TheoryData<string, string> Sicknesses()
    {
        string[] all =
        [
            "full disk", "failing disk", "slow disk", "hanging disk", "stopped replica", "slow restore", "missing machine",
            "cut off from the machine's leader", "cut off from the client", "lost commands", "failed node",
        ];
        var rows = new TheoryData<string, string>();
        foreach (var protocol in (string[])["paxos", "raft"])
            Array.ForEach(all, sickness => rows.Add(protocol, sickness));
        return rows;
    }

    [Fact]
    public Task A_client_leaves_a_leader_whose_disk_fails() => Every_call_survives_a_sick_leader("paxos", "failing disk");

    [Theory]
    [MemberData(nameof(Sicknesses))]
    [Trait("Tier", "ci")]
    public Task Every_call_survives_a_sick_leader(string protocol, string sickness) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync($"paxos.protocol = {protocol}\n{FixedLeaders}", setup: Setup);
        await LeadAsync(cluster, "a", "default");
        await LeadAsync(cluster, "b", "count");
        var client = cluster.StartApp();
        var (member, count) = (cluster["c"], client.StateMachine<int, int>("count"));
        await using var session = await client.Registers.OpenSessionAsync(TimeSpan.FromSeconds(4));
        await using var ofMachine = await count.OpenSessionAsync(TimeSpan.FromSeconds(4));
        using var end = new CancellationTokenSource();
        var (written, seen, counted, names) = (new List<ulong>(), new List<ulong>(), 0, 0);
        await using var watch = client.Registers.WatchAsync("k", isPrefix: false, after: WatchPosition.EndOf(0), ct: end.Token)
            .GetAsyncEnumerator();
        var (pause, value) = (TimeSpan.FromMilliseconds(150), new byte[sickness is "full disk" ? 100_000 : 1]);

        var ofMember = LongestGapAsync(end, () => Task.WhenAll(
            member.Registers.WriteAsync("m", value), member.StateMachine<int, int>("count").ApplyAsync(0)), pause);
        var ofCalls = Task.WhenAll(
            LongestGapAsync(end, async () => written.Add((await client.Registers.WriteAsync("k", "v"u8.ToArray())).Version), pause),
            LongestGapAsync(end, () => client.Registers.ReadAsync("k"), pause),
            LongestGapAsync(end, async () => Assert.Equal(++counted, await count.ApplyAsync(1)), pause),
            LongestGapAsync(end, () => ofMachine.ApplyAsync(0), pause),
            LongestGapAsync(end, () => client.DecideAsync($"d{names++}", "v"), pause),
            LongestGapAsync(end, () => client.ListDecisionsAsync("d", limit: 1), pause),
            LongestGapAsync(end, () => Task.WhenAll(
                client.WaitForDecisionAsync($"w{++names}", end.Token), member.DecideAsync($"w{names}", "v")), pause),
            LongestGapAsync(end, async () => seen.Add(await NextPutAsync(watch)), TimeSpan.Zero));
        await VirtualTime.DelayAsync(TimeSpan.FromMilliseconds(500 + VirtualTime.Random.Next(250)));
        var hasHappened = await InfectAsync(cluster, sickness);
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(6));
        var writtenEarlier = written.ToArray();
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(1));
        await end.CancelAsync();

        var allowed = await ofMember + 1;
        Assert.All(await ofCalls, gap => Assert.InRange(gap, 0, allowed));
        Assert.Equal(writtenEarlier, seen.Take(writtenEarlier.Length));
        Assert.False(session.Ended.IsCancellationRequested || ofMachine.Ended.IsCancellationRequested);
        Assert.True(hasHappened());
    });

    [Theory]
    [MemberData(nameof(Simulated.Protocols), MemberType = typeof(Simulated))]
    [Trait("Tier", "ci")]
    public Task A_client_that_only_watches_leaves_a_member_whose_disk_hangs(string protocol) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(protocol);
        await LeadAsync(cluster, "a", "default");
        await using var watch = cluster.StartApp().Registers.WatchAsync("k", isPrefix: false, after: WatchPosition.EndOf(0))
            .GetAsyncEnumerator();
        var seen = NextPutAsync(watch);
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(1));

        cluster.DiskOf("a").Slow(TimeSpan.FromMinutes(5));
        var written = await cluster["b"].Registers.WriteAsync("k", new byte[1]);

        Assert.Equal(written.Version, await seen.WaitAsync(TimeSpan.FromSeconds(1), VirtualTime.Clock));
    });

    [Fact]
    public Task Each_machine_is_served_although_no_member_serves_all() => VirtualTime.RunAsync(async () =>
    {
        string[] names = ["a", "b", "c"];
        var machines = names.Aggregate(PaxosSetup.Empty, (setup, name) => setup.WithMachine(name, () => new Sum()));
        await using var cluster = await Simulated.StartAsync(setup: machines);
        Array.ForEach(names, name => StopReplica(cluster, name, group: name));
        var client = cluster.StartApp(more: "paxos.client.contacts = [\"a:1\"]");

        for (var count = 1; count <= 3; count++)
        {
            var results = await Task.WhenAll(names.Select(name => client.StateMachine<int, int>(name).ApplyAsync(1)));
            Assert.Equal([count, count, count], results);
        }
    });

    [Fact]
    [Trait("Tier", "ci")]
    public Task A_group_that_has_stopped_everywhere_does_not_tie_a_client_to_a_sick_member() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync($"paxos.protocol = paxos\npaxos.registers.groups = 2\n{FixedLeaders}");
        var key = Enumerable.Range(0, 20).Select(i => $"k{i}").First(key => cluster["a"].Settings.KeyLayout.GroupOf(key) == 0);
        var (register, disk) = (cluster.StartApp().Register<int>(key), cluster.DiskOf(await cluster.LeaderAsync()));
        await register.WriteAsync(0);
        foreach (var node in cluster.Names)
            StopReplica(cluster, node, "registers-1");
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(1));

        disk.FailSyncs();

        for (var i = 1; i <= 20; i++)
            await register.WriteAsync(i);
        Assert.NotEqual(0, disk.Failures);
    });

    [Theory]
    [InlineData("default")]
    [InlineData("count")]
    [Trait("Tier", "ci")]
    public Task The_first_calls_of_a_client_survive_a_contact_that_restores(string group) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(FixedLeaders, setup: Setup);
        await cluster["b"].Members.TransferLeadershipAsync("b");
        await cluster.RestartAsync("a", more: VirtualExecutor.SlowRestore(group, seconds: 60));
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(2));
        var client = cluster.StartApp(more: "paxos.client.contacts = [\"a:1\"]");

        await Task.WhenAll(client.Register<int>("k").WriteAsync(1), client.StateMachine<int, int>("count").ApplyAsync(1));

        Assert.False(cluster["a"].Status.IsReady);
    });

    [Fact]
    [Trait("Tier", "ci")]
    public Task A_client_finds_members_that_are_not_among_its_contacts() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        var leader = await cluster.LeaderAsync();
        var lamp = cluster.StartApp(more: $"paxos.client.contacts = [\"{leader}:1\"]").Register<string>("lamp");
        await lamp.WriteAsync("on");

        await cluster.CrashAsync(leader);

        Assert.Equal("on", (await lamp.ReadAsync())!.Value);
    });

    [Fact]
    public Task A_call_that_no_member_serves_is_known_not_to_be_applied() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(setup: Setup);
        foreach (var node in cluster.Names)
            StopReplica(cluster, node, "count");
        var client = cluster.StartApp();

        var refused = await Assert.ThrowsAsync<NotAppliedException>(() => client.StateMachine<int, int>("count").ApplyAsync(1));
        Assert.Equal((NotAppliedReason.NotMember, "planted"), (refused.Reason, refused.Message));
        await Assert.ThrowsAsync<ArgumentException>(() => client.StateMachine<int, int>("typo").ApplyAsync(1));
    });

    private static void StopReplica(SimulatedCluster cluster, string node, string group) =>
        cluster.System(node).ActorSelection($"/user/paxos/log-{group}").Tell(new ReplicaStopped("planted"));

    // The public transfer moves all groups.
    private static async Task LeadAsync(SimulatedCluster cluster, string node, string group)
    {
        while (await cluster.LeaderAsync(group: group) is var leader && leader != node)
        {
            cluster.System(leader).ActorSelection($"/user/paxos/log-{group}")
                .Tell(new Delivery(new NodeId(leader), "", new Transfer(0, new NodeId(node))));
            await VirtualTime.DelayAsync(TimeSpan.FromMilliseconds(100));
        }
    }

    // Makes node a sick, and returns a check that the fault has happened.
    private static async Task<Func<bool>> InfectAsync(SimulatedCluster cluster, string sickness)
    {
        var disk = cluster.DiskOf("a");
        switch (sickness)
        {
            case "full disk":
                disk.Fill();
                return () => disk.Failures > 0;
            case "failing disk":
                disk.FailSyncs();
                return () => disk.Failures > 0;
            case "slow disk" or "hanging disk":
                disk.Slow(TimeSpan.FromSeconds(sickness is "slow disk" ? 2 : 300));
                return () => cluster["b"].Status.Groups[1].Lags[new NodeId("a")] > 2;
            case "stopped replica":
                StopReplica(cluster, "a", "count");
                return () => cluster["a"].Status.Groups[1].IsStopped;
            case "slow restore" or "missing machine":
                var release = sickness is "slow restore" ? Setup : PaxosSetup.Empty;
                await cluster.DeployAsync("a", release, VirtualExecutor.SlowRestore("count", seconds: 60));
                await cluster.UntilAsync(() => cluster["a"].Status.Groups[0] is { Leader: not null, Reason: null }, "a is back");
                await LeadAsync(cluster, "a", "default");
                return () => cluster["a"].Status.Groups.Skip(1).All(group => group.Applied == 0);
            case "cut off from the machine's leader":
                cluster.Network.Cut("a", "b");
                return () => !cluster["a"].Status.Peers[0].IsHeard;
            case "cut off from the client":
                cluster.Network.Cut("a", "app");
                var passedOn = cluster.Network.Watch<ConfirmRead>(to: "a");
                return () => passedOn.Fired > 0;
            case "lost commands":
                var lost = cluster.Network.Lose<Submit>(from: "a", to: "b", times: int.MaxValue);
                return () => lost.Fired > 0;
            default:
                cluster["a"].Decisions.Tell(new Actors.Storage.Damaged("planted"));
                return () => cluster["a"].Status.Reason is "planted";
        }
    }
}
