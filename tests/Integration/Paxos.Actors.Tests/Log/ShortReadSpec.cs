using Paxos.Protocol.Log;
using Paxos.Protocol.Membership;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

/// <summary>A follower's linearizable read takes two messages, and a sick acceptor delays at most one read.</summary>
public sealed class ShortReadSpec
{
    [Theory]
    [MemberData(nameof(Simulated.Protocols), MemberType = typeof(Simulated))]
    public Task A_follower_reads_with_two_messages(string protocol) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(protocol);

        Assert.Equal(2, await MessagesOfReadAsync(cluster, cluster.Others(await cluster.LeaderAsync())[0]));
    });

    [Theory]
    [MemberData(nameof(Simulated.Protocols), MemberType = typeof(Simulated))]
    [Trait("Tier", "ci")]
    public Task Reads_need_no_write_after_a_voter_has_missed_the_election(string protocol) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(protocol);
        var absent = await cluster.LeaderAsync();
        await cluster.CrashAsync(absent);
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(35));
        var leader = await cluster.LeaderAsync();
        cluster.Start(absent);
        await cluster.ReadyAsync();

        await cluster.CrashAsync(cluster.Others(leader).Single(node => node != absent));

        foreach (var node in cluster.Up)
            Assert.Null(await cluster[node].Registers.ReadAsync("k"));
    });

    [Theory]
    [InlineData("paxos", "lost vouching")]
    [InlineData("raft", "lost vouching")]
    [InlineData("paxos", "follower's journal")]
    [InlineData("paxos", "leader's journal")]
    [InlineData("paxos", "leader's acceptor")]
    [Trait("Tier", "ci")]
    public Task A_sick_acceptor_delays_at_most_one_read(string protocol, string fault) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync($"paxos.protocol = {protocol}");
        var leader = await cluster.LeaderAsync();
        var (reader, writer) = (cluster.Others(leader)[0], cluster.Others(leader)[1]);
        var heal = await BreakAsync(cluster, fault, fault.StartsWith("leader", StringComparison.Ordinal) ? leader : reader);
        // A follower with a failing journal could not apply later writes, so it gets only one.
        await cluster[writer].Register<int>("k").WriteAsync(1);
        await cluster.UntilAsync(() => cluster[reader].Status.Groups[0].Applied == cluster[writer].Status.Groups[0].Applied, "applied");

        var slow = 0;
        for (var i = 0; i < 100; i++)
        {
            var began = VirtualTime.Elapsed;
            Assert.Equal(1, (await cluster[reader].Register<int>("k").ReadAsync())!.Value);
            slow += VirtualTime.Elapsed - began > TimeSpan.FromMilliseconds(20) ? 1 : 0;
            await VirtualTime.DelayAsync(TimeSpan.FromMilliseconds(100));
        }

        Assert.InRange(slow, 0, 1);
        Assert.True(await MessagesOfReadAsync(cluster, reader) > 2);
        heal();
        await cluster.UntilAsync(async () => await MessagesOfReadAsync(cluster, reader) == 2, "reads are short again");
    });

    // Returns the action that ends the fault.
    private static async Task<Action> BreakAsync(SimulatedCluster cluster, string fault, string node)
    {
        if (fault is "lost vouching")
        {
            var isLost = true;
            cluster.Network.Lose(envelope => isLost && envelope.Message is ConfirmRead { IsVouched: true });
            return () => isLost = false;
        }
        if (fault is "leader's acceptor")
        {
            var probe = cluster.CreateTestProbe(node);
            cluster.System(node).ActorSelection("/user/paxos/log-default/acceptor-*").Tell(new Akka.Actor.Identify(null), probe.Ref);
            var acceptor = (Akka.Actor.IInternalActorRef)(await probe.ExpectMsgAsync<Akka.Actor.ActorIdentity>()).Subject;
            acceptor.Suspend();
            return () => acceptor.Resume();
        }
        cluster.DiskOf(node).FailSyncs();
        return cluster.DiskOf(node).Heal;
    }

    private static async Task<int> MessagesOfReadAsync(SimulatedCluster cluster, string node)
    {
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(1));
        var sent = 0;
        cluster.Network.Lose(envelope =>
        {
            sent += envelope.From.Id != envelope.To.Id && envelope.Message is not (Ping or Pong or Actors.Wire.Heartbeat) ? 1 : 0;
            return false;
        });
        await cluster[node].Registers.ReadAsync("k");
        await VirtualTime.DelayAsync(TimeSpan.FromMilliseconds(5));
        return sent;
    }
}
