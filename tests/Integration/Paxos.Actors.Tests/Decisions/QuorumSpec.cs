using Akka.Actor;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Monitoring;
using Paxos.Actors.Roles;
using Paxos.Actors.Wire;
using Paxos.Protocol;
using Paxos.Protocol.Membership;
using Paxos.Protocol.MultiPaxos;
using Paxos.TestKit.Clusters;
using Accept = Paxos.Protocol.SingleDecree.Accept;
using Accepted = Paxos.Protocol.MultiPaxos.Accepted;
using Promise = Paxos.Protocol.SingleDecree.Promise;

namespace Paxos.Actors.Tests;

[Trait("Tier", "ci")]
public sealed class QuorumSpec
{
    [Fact]
    public Task One_of_three_dead_is_not_missed() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        await cluster.CrashAsync("c");
        Assert.Equal("blue", await cluster["a"].DecideAsync("color", "blue"));
        Assert.Equal("blue", await cluster["b"].ReadDecisionAsync("color"));
    });

    [Fact]
    public Task Two_of_three_dead_is_said_within_the_deadline_and_over_when_one_returns() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        Assert.Equal("blue", await cluster["a"].DecideAsync("color", "blue"));
        await Task.WhenAll(cluster.CrashAsync("b"), cluster.CrashAsync("c"));
        var accept = cluster.Network.Watch<Accept>(from: "a");
        var failures = await Task.WhenAll(
            Assert.ThrowsAsync<NotAppliedException>(() => cluster["a"].DecideAsync("size", "large")),
            Assert.ThrowsAsync<NotAppliedException>(() => cluster["a"].ReadDecisionAsync("size")));
        Assert.All(failures, failed => Assert.Equal(NotAppliedReason.NoQuorum, failed.Reason));
        Assert.Equal(0, accept.Fired);
        await Eventually.HoldsAsync(() => !cluster["a"].Status.Groups[0].QuorumConnected, () => "a still hears a quorum");
        // A known result needs no quorum.
        Assert.Equal("blue", await cluster["a"].ReadDecisionAsync("color"));
        Assert.Equal("blue", await cluster["a"].DecideAsync("color", "red"));
        cluster.Start("b");
        await cluster.ReadyAsync();
        Assert.Equal("small", await cluster["a"].DecideAsync("size", "small"));
    });

    [Fact]
    public Task A_pause_across_the_deadline_does_not_make_a_known_outcome_unknown() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        await cluster["a"].DecideAsync("color", "blue");
        await Task.WhenAll(cluster.CrashAsync("b"), cluster.CrashAsync("c"));
        var call = cluster["a"].DecideAsync("size", "large");
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(3.5));
        Assert.False(call.IsCompleted);

        // After the pause, the timers that were due meanwhile fire together.
        cluster.Pause("a");
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(4));
        cluster.Resume("a");

        await Assert.ThrowsAsync<NotAppliedException>(() => call);
    });

    [Fact]
    public Task A_leader_that_is_cut_off_does_not_say_that_it_leads() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        var leader = await cluster.LeaderAsync();
        cluster.Network.Isolate(leader);
        await Eventually.HoldsAsync(() => cluster[leader].Status is { IsReady: false } status && status.Groups[0].Leader is null, () => $"{leader} says that it leads");
        var other = cluster.Others(leader)[0];
        await Eventually.HoldsAsync(() => cluster[other].Status.Groups[0].Leader is { } next && next.ToString() != leader, () => "nobody else leads");
        cluster.Network.Heal();
        await Eventually.HoldsAsync(
            () => cluster[leader].Status.Groups[0].Leader is { } next && next == cluster[other].Status.Groups[0].Leader, () => $"{leader} does not know who leads");
    });

    [Fact]
    public Task Nobody_takes_part_before_all_have_found_each_other() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create();
        cluster.Start("a");
        cluster.Start("b");
        await Eventually.HoldsAsync(() => cluster["a"].Status.State == NodeState.Forming, () => cluster["a"].Status.ToString());
        var failed = await Assert.ThrowsAsync<NotAppliedException>(() => cluster["a"].DecideAsync("color", "blue"));
        Assert.Equal(NotAppliedReason.Forming, failed.Reason);
        Assert.Contains("c", cluster["a"].Status.Reason, StringComparison.Ordinal);
        cluster.Start("c");
        await cluster.ReadyAsync();
        Assert.Equal("blue", await cluster["a"].DecideAsync("color", "blue"));
    });

    [Fact]
    public Task A_node_that_lost_its_disk_takes_no_part_and_says_so() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        Assert.Equal("blue", await cluster["a"].DecideAsync("color", "blue"));
        await cluster.CrashAsync("c");
        cluster.Wipe("c");
        var answers = cluster.Network.Watch<Promise>(from: "c");
        cluster.Start("c");
        await Eventually.HoldsAsync(() => cluster["c"].Status.State == NodeState.Refused, () => cluster["c"].Status.ToString());
        Assert.Equal("large", await cluster["a"].DecideAsync("size", "large"));
        Assert.Equal(0, answers.Fired);
        var failed = await Assert.ThrowsAsync<NotAppliedException>(() => cluster["c"].ReadDecisionAsync("color"));
        Assert.Equal(NotAppliedReason.NotMember, failed.Reason);
    });

    [Fact]
    [Trait("Protocol", "paxos")]
    public Task A_node_with_an_older_copy_of_its_directory_takes_no_part_and_says_so() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        await cluster.CrashAsync("c");
        var (data, older) = (cluster.DirectoryOf("c"), cluster.DirectoryOf("c") + "-older");
        Folders.Copy(data, older);
        var votes = cluster.Network.Watch<Accepted>(from: "c");
        cluster.Start("c");
        await cluster.ReadyAsync();
        // The votes of a leader do not cross the network.
        await cluster["a"].Members.TransferLeadershipAsync("a");
        for (var i = 0; i < 5; i++)
            await cluster["a"].Register<int>($"key/{i}").WriteAsync(i);
        await votes.FiredAsync(5);
        await Eventually.HoldsAsync(() => cluster["c"].Status.Groups[0].Applied == cluster["a"].Status.Groups[0].Applied, () => "c is behind");
        // c reports how many records it has written since then.
        var told = cluster.Network.Watch<Heartbeat>(from: "c", to: "a");
        await told.FiredAsync(3);
        await cluster.CrashAsync("c");
        cluster.Wipe("c");
        Directory.Move(older, data);

        var before = votes.Fired;
        cluster.Start("c");
        await Eventually.HoldsAsync(() => cluster["c"].Status.State == NodeState.Refused, () => cluster["c"].Status.ToString());
        Assert.Contains("older copy", cluster["c"].Status.Reason, StringComparison.Ordinal);
        await cluster["a"].Register<int>("key/0").WriteAsync(6);
        Assert.Equal(before, votes.Fired);
    });

    [Fact]
    [Trait("Protocol", "paxos")]
    public Task A_deposed_leader_that_does_not_know_it_answers_no_read() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        var old = await cluster.LeaderAsync();
        var next = cluster.Others(old)[0];
        await cluster[old].Register<string>("color").WriteAsync("blue");
        await Eventually.HoldsAsync(() => cluster[next].Status.Groups[0].Applied == cluster[old].Status.Groups[0].Applied, () => $"{next} is behind");
        // The nodes hear each other, but the old leader gets no messages of the log.
        var unheard = cluster.Network.Lose(envelope =>
            envelope.To.Id == new NodeId(old) && envelope.From.Id != envelope.To.Id && envelope.Message is not (Ping or Pong or Heartbeat));
        cluster.System(next).ActorSelection("/user/paxos/log-default").Tell(
            new Delivery(new NodeId(old), "", new TakeOver(cluster[next].Status.Groups[0].Ballot)), ActorRefs.NoSender);
        await Eventually.HoldsAsync(() => cluster[next].Status.Groups[0].Leader?.ToString() == next, () => $"{next} does not lead");
        await cluster[next].Register<string>("color").WriteAsync("red");
        await Eventually.HoldsAsync(() => cluster[old].Status.Groups[0].Leader?.ToString() == old, () => $"{old} does not say that it leads");
        await Assert.ThrowsAnyAsync<PaxosException>(() => cluster[old].Register<string>("color").ReadAsync());
        Assert.True(unheard.Fired > 0);
        unheard.Stop();
        Assert.Equal("red", (await cluster[old].Register<string>("color").ReadAsync())?.Value);
    });

    [Fact]
    public Task All_restarted_say_the_same() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        foreach (var name in (string[])["color", "size", "t-shirt/color"])
            Assert.Equal(name, await cluster["a"].DecideAsync(name, name));
        await cluster.RestartTogetherAsync();
        foreach (var name in (string[])["color", "size", "t-shirt/color"])
        {
            Assert.Equal(name, await cluster["b"].DecideAsync(name, "other"));
            Assert.Equal(name, await cluster["c"].ReadDecisionAsync(name));
        }
    });
}
