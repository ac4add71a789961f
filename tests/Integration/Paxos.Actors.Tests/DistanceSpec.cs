using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.Protocol.SingleDecree;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

/// <summary>Over a distance, no call waits for another one's round trip, and no page of a copy waits for the one before it.</summary>
public sealed class DistanceSpec
{
    private const int Calls = 100;

    [Theory]
    [InlineData("paxos", 3, 30)]
    [InlineData("raft", 3, 150)]
    [Trait("Tier", "ci")]
    public Task A_call_takes_the_round_trips_that_the_protocol_needs(string protocol, int voters, int roundTripMs) =>
        MeasureAsync(protocol, voters, roundTripMs, load: 8);

    public static TheoryData<string, int, int, int> Table()
    {
        var all = new TheoryData<string, int, int, int>();
        foreach (var (protocol, voters) in ((string, int)[])[("paxos", 3), ("paxos", 5), ("raft", 3), ("raft", 5)])
        {
            foreach (var (roundTripMs, calls) in ((int, int)[])[(30, 8), (80, 8), (150, 8), (150, 75)])
                all.Add(protocol, voters, roundTripMs, calls);
        }
        return all;
    }

    [Theory]
    [MemberData(nameof(Table))]
    [Trait("Tier", "ci")]
    public Task The_round_trips_hold_for_each_size_distance_and_load(string protocol, int voters, int roundTripMs, int calls) =>
        MeasureAsync(protocol, voters, roundTripMs, calls);

    [Theory]
    [MemberData(nameof(Simulated.Protocols), MemberType = typeof(Simulated))]
    public Task A_follower_whose_vouching_is_lost_reads_without_it(string protocol) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(protocol);
        await MoveApartAsync(cluster, 80, cluster.Names);
        var follower = cluster[cluster.Others(await cluster.LeaderAsync())[0]];
        var lost = cluster.Network.Lose(envelope => envelope.Message is ConfirmRead { IsVouched: true });
        for (var i = 0; i < 3; i++)
            Assert.Null(await follower.Registers.ReadAsync("k"));
        Assert.Equal(1, lost.Fired);
    });

    [Theory]
    [InlineData("paxos", "log")]
    [InlineData("raft", "log")]
    [InlineData("paxos", "snapshot")]
    [InlineData("raft", "snapshot")]
    [InlineData("paxos", "decisions")]
    [Trait("Tier", "ci")]
    public Task A_node_that_catches_up_gets_many_pages_in_a_round_trip(string protocol, string what) => VirtualTime.RunAsync(async () =>
    {
        const int Pages = 200;
        const int PageBytes = 1024;
        await using var cluster = await Simulated.StartAsync($$"""
            paxos.protocol = {{protocol}}
            paxos.log { page-bytes = {{PageBytes}}, snapshot-chunk-bytes = {{PageBytes}}, window = 1 }
            paxos.log { snapshot-every-slots = {{(what == "snapshot" ? 40 : 10_000)}}, retain-slots = 1, watch-history-events = 1 }
            """);
        var leader = await cluster.LeaderAsync();
        var away = cluster.Others(leader)[0];
        cluster.Network.Lose(envelope => envelope.To.Id == new NodeId(away) && envelope.Name.Length > 0);
        var blocked = cluster.Network.Lose(envelope =>
            envelope.To.Id == new NodeId(away) && envelope.Message is Rows or Entries or SnapshotChunk or Protocol.MultiPaxos.Accept
                or Protocol.Raft.AppendEntries);
        var (writer, value) = (cluster[leader], new string('v', PageBytes));
        for (var i = 0; i < Pages; i++)
            await (what == "decisions" ? (Task)writer.DecideAsync($"{i}", value) : writer.Register<string>($"{i}").WriteAsync(value));
        await MoveApartAsync(cluster, 80, cluster.Names);

        var arrivals = new List<TimeSpan>();
        cluster.Network.Watch(envelope =>
        {
            var isPage = what switch
            {
                "decisions" => envelope.Message is Rows,
                "snapshot" => envelope.Message is SnapshotChunk,
                _ => envelope.Message is Entries or Protocol.Raft.AppendEntries { Entries.Count: > 0 },
            };
            if (isPage && envelope.To.Id == new NodeId(away))
                arrivals.Add(VirtualTime.Elapsed);
            return false;
        });
        blocked.Stop();
        await cluster.AllAppliedAsync();
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(what == "decisions" ? 4 : 0));

        // One page in each round trip would take 16 seconds.
        Assert.InRange(arrivals.Count, Pages * 3 / 4, Pages * 3 / 2);
        Assert.InRange((arrivals[^1] - arrivals[0]).TotalSeconds, 0.5, 3);
    });

    // The load is the number of calls in a round trip.
    private static Task MeasureAsync(string protocol, int voters, int roundTripMs, int load) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync($"paxos.protocol = {protocol}", voters);
        // This spec measures network round trips, so it makes the disk latency negligible.
        foreach (var node in cluster.Names)
            cluster.DiskOf(node).Slow(TimeSpan.FromMicroseconds(4));
        var client = cluster.StartApp();
        await MoveApartAsync(cluster, roundTripMs, [.. cluster.Names, "app"]);
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(3));
        var leaderId = await cluster.LeaderAsync();
        var (leader, follower, names) = (cluster[leaderId], cluster[cluster.Others(leaderId)[0]], 0);
        // The first write of a node opens its session.
        await Task.WhenAll(leader.Register<string>("k").WriteAsync("v"), follower.Register<string>("k").WriteAsync("v"));

        await CheckAsync("write, leader", 1, () => leader.Register<string>("k").WriteAsync("v"));
        await CheckAsync("read, leader", 1, () => leader.Registers.ReadAsync("k"));
        await CheckAsync("write, follower", 2, () => follower.Register<string>("k").WriteAsync("v"));
        await CheckAsync("read, follower", voters == 3 ? 1 : 2, () => follower.Registers.ReadAsync("k"));
        await CheckAsync("decision", 2, () => follower.DecideAsync($"d{names++}", "v"));
        await CheckAsync("write, client", 2, () => client.Register<string>("k").WriteAsync("v"));
        await CheckAsync("read, client", 2, () => client.Registers.ReadAsync("k"));
        Assert.Equal(leaderId, await cluster.LeaderAsync());

        async Task CheckAsync(string what, int needed, Func<Task> call)
        {
            var calls = new List<Task<double>>();
            for (var i = 0; i < Math.Max(Calls, 4 * load); i++)
            {
                calls.Add(TimeAsync(call));
                await VirtualTime.DelayAsync(TimeSpan.FromMilliseconds(1 + VirtualTime.Random.Next((2 * roundTripMs / load) - 1)));
            }
            var trips = (await Task.WhenAll(calls)).Select(ms => ms / roundTripMs).Order().ToList();
            var p99 = trips[(trips.Count * 99 / 100) - 1];
            Assert.True(trips[0] >= needed && p99 <= needed + 0.2, $"{what}: from {trips[0]:F2} to {p99:F2} round trips, not {needed}");
        }
    });

    private static async Task<double> TimeAsync(Func<Task> call)
    {
        var start = VirtualTime.Elapsed;
        await call();
        return (VirtualTime.Elapsed - start).TotalMilliseconds;
    }

    // Waits until the members have measured the distance.
    private static Task MoveApartAsync(SimulatedCluster cluster, int roundTripMs, IReadOnlyList<string> machines)
    {
        foreach (var from in machines)
        {
            foreach (var to in machines.Where(to => to != from))
                cluster.Network.Delay<Message>(TimeSpan.FromMilliseconds(roundTripMs / 2.0), from, to);
        }
        return VirtualTime.DelayAsync(TimeSpan.FromSeconds(2.5));
    }
}
