using Akka.Actor;
using Google.Protobuf;
using Paxos.Actors.Clients;
using Paxos.TestKit.Clusters;
using Proto = Paxos.Actors.Wire.Proto;

namespace Paxos.Actors.Tests.Clients;

/// <summary>The calls that a client adds while its member is late do not depend on how many calls wait.</summary>
public sealed class LateMemberSpec
{
    private const int Count = 300;

    private static readonly TimeSpan Moment = TimeSpan.FromMilliseconds(10);

    [Theory]
    [InlineData("renewal", 3)]
    [InlineData("decision", 7)]
    [InlineData("read", 2)]
    [InlineData("write", 2)]
    public Task A_cluster_that_is_late_everywhere_gets_only_probes(string kind, int probes) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create();
        var (home, other, client) = await StartAsync(cluster);
        other.Answer = _ => null;
        var calls = Call(client, kind, Count);

        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(1.5));
        home.Say([.. home.Got.Select(FakeMember.Succeed)]);
        await Task.WhenAll(calls);
        other.Say([.. other.Got.Select(FakeMember.Succeed)]);
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(1));

        Assert.Equal((Count, probes), (home.Got.Count, other.Got.Count));
    });

    // The calls begin 50 ms after a ping, and the client pings at every second tick of 125 ms.
    [Theory]
    [InlineData("renewal", true, 500)]
    [InlineData("renewal", false, 500)]
    [InlineData("decision", true, 250)]
    [InlineData("decision", false, 250)]
    [InlineData("read", true, 750)]
    [InlineData("write", true, 750)]
    public Task All_calls_follow_a_probe_that_wins_at_once(string kind, bool isFit, int byMs) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create();
        var (home, other, client) = await StartAsync(cluster);
        other.Fitness = isFit ? Proto.Fitness.Serves : Proto.Fitness.Delays;
        var calls = Task.WhenAll(Call(client, kind, Count));

        await VirtualTime.DelayAsync(TimeSpan.FromMilliseconds(byMs - 50) + Moment);

        Assert.True(calls.IsCompletedSuccessfully);
        Assert.Equal(home.Got.Select(call => call.Id), other.Got.Select(call => call.Id));
        Assert.Equal(Count - 1, other.LastWithCalls!.Items.Count);
    });

    [Fact]
    public Task Renewals_that_wait_behind_the_calls_for_a_silent_member_follow_their_probe() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create();
        var (home, other, client) = await StartAsync(cluster);
        home.IsSilent = true;
        for (var i = 0; i < SelectedMember.MaxUntaken; i++, await VirtualTime.DelayAsync(TimeSpan.FromMilliseconds(2)))
            client.Tell(new PendingCall(new() { Command = ByteString.Empty }, mayRepeat: false), ActorRefs.NoSender);
        var renewals = Task.WhenAll(Call(client, "renewal", Count));

        await VirtualTime.DelayAsync(TimeSpan.FromMilliseconds(350));

        Assert.Equal((true, SelectedMember.MaxUntaken, Count), (renewals.IsCompletedSuccessfully, home.Got.Count, other.Got.Count));
    });

    [Theory]
    [InlineData("renewal")]
    [InlineData("decision")]
    [InlineData("read")]
    public Task A_probe_that_is_lost_holds_up_no_other_call(string kind) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create();
        var (_, other, client) = await StartAsync(cluster);
        other.Answer = call => other.Got.Count == 1 ? null : FakeMember.Succeed(call);
        var calls = Task.WhenAll(Call(client, kind, Count));

        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(1.5));

        Assert.Equal((true, Count + 1), (calls.IsCompletedSuccessfully, other.Got.Count));
    });

    private static List<Task<Proto.Reply>> Call(IActorRef client, string kind, int count) => [.. Enumerable.Range(0, count).Select(_ =>
    {
        var call = kind switch
        {
            "decision" => new Proto.Call { Decide = new() },
            "read" => new Proto.Call { Query = ByteString.Empty },
            _ => new Proto.Call { Command = ByteString.Empty, IsNumbered = kind is "write" },
        };
        var pending = new PendingCall(call, mayRepeat: kind is not "write") { IsRenewal = kind is "renewal" };
        client.Tell(pending, ActorRefs.NoSender);
        return pending.Done;
    })];

    // The home member answers pings, but no calls. The app's own client reaches nobody.
    private static async Task<(FakeMember Home, FakeMember Other, IActorRef Client)> StartAsync(SimulatedCluster cluster)
    {
        var (home, other) = (new FakeMember(cluster, "m1") { Answer = _ => null }, new FakeMember(cluster, "m2"));
        home.Leader = other.Leader = home.Address;
        cluster.StartApp();
        var system = cluster.System("app");
        var section = Akka.Configuration.ConfigurationFactory.ParseString("system = app, contacts = [\"m1:1\", \"m2:1\"]")
            .WithFallback(system.Settings.Config.WithFallback(PaxosExtension.DefaultConfig()).GetConfig("paxos.client"));
        var client = system.ActorOf(PaxosClientActor.Props(new ClientSettings(system, section), new KnownCluster()));
        await VirtualTime.DelayAsync(TimeSpan.FromMilliseconds(1050));
        return (home, other, client);
    }
}
