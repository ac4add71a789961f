using System.Collections.Immutable;
using System.Text.Json.Serialization;
using Paxos.Actors;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Registers;
using Paxos.Actors.StateMachines;
using Paxos.Coordination;
using Paxos.Protocol.Leases;
using Paxos.Protocol.Log;
using Paxos.TestKit.Clusters;
using static Paxos.Node.Tests.Compatibility.SampleRules14;

namespace Paxos.Node.Tests.Compatibility;

/// <summary>What a release has stored under log rules 14 keeps its meaning.</summary>
[Trait("Tier", "ci")]
[Trait("Gate", "compatibility")]
public sealed class StoredRules14Tests : IAsyncLifetime, IDisposable
{
    private const string Later = "later";

    private readonly TemporaryDirectory scratch = new();

    private string Copies => scratch["copies"];

    private string[] Recorded => File.ReadAllLines(Path.Combine(Copies, Lines));

    public Task InitializeAsync() => Releases.ExtractAsync("9413e76/rules-14.tgz", scratch.Path);

    public Task DisposeAsync() => Task.CompletedTask;

    public void Dispose() => scratch.Dispose();

    [Fact]
    public Task The_cluster_opens_whole_and_takes_writes() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await StartAsync();

        await AssertWholeAsync(cluster, Recorded);
    });

    [Fact]
    public Task The_backup_opens_whole_on_three_nodes_and_takes_writes() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = SimulatedCluster.Create(nodes: 3, Settings, Setup);
        await StoredClusterTests.RestoreAsync(cluster, Path.Combine(Copies, Backup));

        await Assert.ThrowsAsync<AlreadyAppliedException>(() => AddAsync(cluster["c"], $"{SampleApp.InJournal}/won"));
        // A restore ends the places in the queues.
        await AssertWholeAsync(cluster, [.. Recorded.Select(line => line.Replace("waiters waiter", "waiters "))]);
    });

    [Theory]
    [InlineData(SampleApp.InSnapshot)]
    [InlineData(SampleApp.InJournal)]
    public Task Only_the_attempts_that_won_have_used_their_idempotency_keys(string stage) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await StartAsync();
        var (paxos, updated) = (cluster["b"], $"{stage}/updated");

        await Assert.ThrowsAsync<AlreadyAppliedException>(() => AddAsync(paxos, $"{stage}/won"));
        await Assert.ThrowsAsync<AlreadyAppliedException>(() => AddAsync(paxos, $"{stage}/lost and won"));
        await Assert.ThrowsAsync<AlreadyAppliedException>(() => paxos.Register<int>(updated).UpdateAsync(old => old + 1, Once(updated)));
        Assert.Equal(Recorded, await ReadAsync(paxos, Stages));

        await AddAsync(paxos, $"{stage}/lost");
        Assert.Equal(11, (await paxos.Register<int>($"{stage}/lost").ReadAsync())!.Value);
    });

    [Theory]
    [InlineData($"{SampleApp.InSnapshot}/held", true)]
    [InlineData($"{SampleApp.InSnapshot}/ended", false)]
    [InlineData($"{SampleApp.InJournal}/held", true)]
    [InlineData($"{SampleApp.InJournal}/ended", false)]
    public Task An_ended_claim_stays_ended_and_a_waiter_keeps_its_place(string name, bool isValid) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await StartAsync();
        var paxos = cluster["c"];
        // The first holder's ticket is its token.
        var ticket = Assert.Single((await paxos.ListLocksAsync(name)).Items).Token;

        var renewed = await ApplyAsync(paxos, new LeaseCommand.Renew([ticket]));
        await ApplyAsync(paxos, new LeaseCommand.Release(ticket));

        Assert.Equal(TicketState.Encode([new(ticket, isValid, isValid ? ticket : 0)]), renewed);
        Assert.Equal("waiter", Assert.Single((await paxos.ListLocksAsync(name)).Items).Holder);
    });

    [Fact]
    public Task The_digest_reveals_a_release_that_replays_to_other_results() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Load(PaxosSetup.Empty.WithMachine(Machine, () => new ChangedShelf(SampleApp.InJournal)));

        foreach (var node in cluster.Names)
            cluster.Start(node);

        await cluster.UntilAsync(
            () => cluster.Names.All(node => cluster[node].Status.Groups.Any(group => group is { Group: Machine, IsStopped: true })),
            "each node withholds its replica");
    });

    [Fact]
    public Task The_commands_in_the_snapshot_of_a_stop_are_not_replayed() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Load(PaxosSetup.Empty.WithMachine(Machine, () => new ChangedShelf("before the stop")));

        await StoredClusterTests.StartAllAsync(cluster);

        Assert.Equal(1, await cluster["a"].StateMachine<Move, int>(Machine).QueryAsync(new Stock("before the stop", 0)));
    });

    [Fact]
    public Task The_file_shapes_refuses_a_release_that_has_changed_the_type_of_a_property() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Load(PaxosSetup.Empty.WithMachine(Machine, () => new RetypedShelf()));

        var refused = Assert.Throws<PaxosConfigurationException>(() => cluster.Start("a"));

        Assert.Contains("Int32 to String", refused.Message);
    });

    private static async Task AssertWholeAsync(SimulatedCluster cluster, string[] expected)
    {
        foreach (var node in cluster.Names)
            Assert.Equal(expected, await ReadAsync(cluster[node], Stages));

        await WriteAsync(cluster["c"], Later);
        var later = await ReadAsync(cluster["a"], Later);
        await Task.WhenAll(cluster.Names.Select(cluster.LosePowerAsync));
        await StoredClusterTests.StartAllAsync(cluster);
        foreach (var node in cluster.Names)
            Assert.Equal([.. expected, .. later], await ReadAsync(cluster[node], [.. Stages, Later]));
    }

    private async Task<SimulatedCluster> StartAsync()
    {
        var cluster = Load(Setup);
        await StoredClusterTests.StartAllAsync(cluster);
        return cluster;
    }

    private SimulatedCluster Load(PaxosSetup setup) => StoredClusterTests.Load(Copies, SimulatedCluster.Create(nodes: 3, Settings, setup));

    private sealed class ChangedShelf(string item) : Shelf
    {
        public override int Apply(Move command, in Context context) =>
            base.Apply(command.Item == item ? new Stock(item, 100) : command, context);
    }

    [JsonDerivedType(typeof(RetypedStock), "stock")]
    [JsonDerivedType(typeof(RetypedTake), "take")]
    private abstract record RetypedMove(string Item);

    private sealed record RetypedStock(string Item, string Count) : RetypedMove(Item);

    private sealed record RetypedTake(string Item, int Count) : RetypedMove(Item);

    private sealed class RetypedShelf() : StateMachine<ImmutableDictionary<string, int>, RetypedMove, int>([])
    {
        public override int Apply(RetypedMove command, in Context context) => 0;
    }
}
