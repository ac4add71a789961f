using Paxos.Actors.Registers;
using Paxos.Protocol.Log;
using Paxos.TestKit.Clusters;
using static Paxos.Actors.Tests.CallLoops;

namespace Paxos.Actors.Tests;

/// <summary>While a quorum serves, no call of a client fails, none is applied twice, and none waits much longer than a member's.</summary>
public sealed class ClientFailoverSpec
{
    private static readonly PaxosSetup Setup = PaxosSetup.Empty.WithMachine("count", () => new Sum());

    public static TheoryData<string, string> Faults()
    {
        var all = new TheoryData<string, string>();
        foreach (var protocol in (string[])["paxos", "raft"])
        {
            foreach (var fault in (string[])["pause", "crash", "stop", "cut off", "cut off from the members", "lost answers"])
                all.Add(protocol, fault);
        }
        return all;
    }

    [Theory]
    [MemberData(nameof(Faults))]
    [Trait("Tier", "ci")]
    public Task Every_call_survives_the_loss_of_the_leader(string protocol, string fault) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync($"paxos.protocol = {protocol}", setup: Setup);
        var (client, leader) = await StartClientAsync(cluster);
        var (member, count) = (cluster[cluster.Others(leader)[0]], client.StateMachine<int, int>("count"));
        await using var session = await client.Registers.OpenSessionAsync(TimeSpan.FromSeconds(4));
        using var end = new CancellationTokenSource();
        var (written, seen, counted, names) = (new List<ulong>(), new List<ulong>(), 0, 0);
        await using var watch = client.Registers.WatchAsync("k", isPrefix: false, after: WatchPosition.EndOf(0), ct: end.Token)
            .GetAsyncEnumerator();

        var ofMember = LongestGapAsync(end, () => Task.WhenAll(
            member.Register<string>("m").WriteAsync("v"), member.StateMachine<int, int>("count").ApplyAsync(0)));
        var ofDecisions = LongestGapAsync(end, async () => Assert.Equal("v", await client.DecideAsync($"d{names++}", "v")));
        var ofCalls = Task.WhenAll(
            LongestGapAsync(end, async () => written.Add((await client.Registers.WriteAsync("k", "v"u8.ToArray())).Version)),
            LongestGapAsync(end, () => client.Registers.WriteAsync("keyed", "v"u8.ToArray(), idempotencyKey: $"{names++}")),
            LongestGapAsync(end, () => client.Registers.ReadAsync("k")),
            LongestGapAsync(end, async () => Assert.Equal(++counted, await count.ApplyAsync(1))),
            LongestGapAsync(end, async () => seen.Add(await NextPutAsync(watch)), pause: TimeSpan.Zero));
        await VirtualTime.DelayAsync(TimeSpan.FromMilliseconds(300 + VirtualTime.Random.Next(250)));
        await StrikeAsync(cluster, leader, fault);
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(2));
        var writtenEarlier = written.ToArray();
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(0.5));
        await end.CancelAsync();

        Assert.NotEqual(leader, await cluster.LeaderAsync(except: leader));
        var allowed = await ofMember + 0.3;
        Assert.All(await ofCalls, gap => Assert.InRange(gap, 0, allowed));
        Assert.InRange(await ofDecisions, 0, 0.5);
        Assert.Equal(writtenEarlier, seen.Take(writtenEarlier.Length));
        Assert.False(session.Ended.IsCancellationRequested);
    });

    [Theory]
    [MemberData(nameof(Simulated.Protocols), MemberType = typeof(Simulated))]
    [Trait("Tier", "ci")]
    public Task A_write_whose_answer_is_lost_gets_its_first_result(string protocol) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync($"{protocol}\npaxos.registers.groups = 2", setup: Setup);
        var (client, leader) = await StartClientAsync(cluster);
        var member = cluster[cluster.Others(leader)[0]];
        for (var i = 0; i < 8; i++)
            await client.Register<string>($"old/{i}").WriteAsync("v");

        cluster.Network.CutOneWay(leader, "app");
        var counted = client.StateMachine<int, int>("count").ApplyAsync(1);
        var deleted = client.Registers.DeletePrefixAsync("old/");
        await cluster.UntilAsync(async () => await member.StateMachine<int, int>("count").ApplyAsync(0) == 1, "the command is applied");
        await cluster.UntilAsync(async () => (await member.Registers.RangeAsync("old/")).Items.Count == 0, "the keys are deleted");
        await member.Register<string>("old/again").WriteAsync("v");

        Assert.Equal((1, 8), (await counted, await deleted));
        Assert.Equal(1, await member.StateMachine<int, int>("count").ApplyAsync(0));
        Assert.NotNull(await member.Registers.ReadAsync("old/again"));
    });

    [Fact]
    public Task A_first_copy_that_a_paused_member_reads_late_is_not_applied() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(setup: Setup);
        var (client, leader) = await StartClientAsync(cluster);
        cluster.Pause(leader);
        Assert.Equal(1, await client.StateMachine<int, int>("count").ApplyAsync(1));

        var passedOn = cluster.Network.Watch<Submit>(from: leader, group: "count");
        cluster.Resume(leader);
        await passedOn.FiredAsync();
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(2));
        Assert.Equal(1, await client.StateMachine<int, int>("count").ApplyAsync(0));
    });

    [Fact]
    public Task A_canceled_write_is_not_repeated() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(setup: Setup);
        var (client, leader) = await StartClientAsync(cluster);
        cluster.Network.Isolate(leader);
        using var cancel = new CancellationTokenSource();
        var count = client.StateMachine<int, int>("count");
        var (canceled, kept) = (count.ApplyAsync(1, ct: cancel.Token), count.ApplyAsync(10));
        await VirtualTime.DelayAsync(TimeSpan.FromMilliseconds(50));
        await cancel.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => canceled);
        Assert.Equal(10, await kept);

        // A hedged request may complete the second write early. Wait until the client would have retried the canceled one.
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(2));
        Assert.Equal(10, await count.ApplyAsync(0));
    });

    [Fact]
    public Task A_slow_leader_keeps_its_client() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(setup: Setup);
        var (client, leader) = await StartClientAsync(cluster);
        var passedOn = cluster.Network.Watch<Submit>(group: "default");
        var slow = cluster.Network.Delay<Protocol.Message>(TimeSpan.FromSeconds(0.4), leader, "app");
        await client.Register<string>("k").WriteAsync("v");
        Assert.True(slow.Fired > 0);
        Assert.Equal(0, passedOn.Fired);
    });

    [Fact]
    public Task The_writes_of_clients_leave_an_idle_group_idle() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync("paxos.log.session-timeout = 2s");
        var (client, leader) = await StartClientAsync(cluster);
        await client.Register<string>("k").WriteAsync("v");
        await cluster.CrashAsync("app");
        await cluster.RestartAsync(leader);
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(5));
        var applied = cluster[leader].Status.Groups[0].Applied;
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(5));
        Assert.Equal(applied, cluster[leader].Status.Groups[0].Applied);
    });

    private static async Task<(IPaxos Client, string Leader)> StartClientAsync(SimulatedCluster cluster)
    {
        var client = cluster.StartApp();
        await client.ReadyAsync();
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(1));
        return (client, await cluster.LeaderAsync());
    }

    private static async Task StrikeAsync(SimulatedCluster cluster, string leader, string fault)
    {
        switch (fault)
        {
            case "pause":
                cluster.Pause(leader);
                break;
            case "crash":
                await cluster.CrashAsync(leader);
                break;
            case "stop":
                await cluster.StopAsync(leader);
                break;
            case "cut off":
                cluster.Network.Isolate(leader);
                break;
            case "cut off from the members":
                cluster.Network.Partition([leader], cluster.Others(leader));
                break;
            default:
                cluster.Network.CutOneWay(leader, "app");
                await VirtualTime.DelayAsync(TimeSpan.FromMilliseconds(30));
                await cluster.CrashAsync(leader);
                break;
        }
    }
}
