using Paxos.Actors;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Registers;
using Paxos.Actors.StateMachines;
using Paxos.Protocol.Log;
using Paxos.TestKit.Clusters;
using static Paxos.Node.Tests.Compatibility.SampleRules13;

namespace Paxos.Node.Tests.Compatibility;

/// <summary>What a release has stored under log rules 13 keeps its meaning.</summary>
[Trait("Tier", "ci")]
[Trait("Gate", "compatibility")]
public sealed class StoredRules13Tests : IAsyncLifetime, IDisposable
{
    private readonly TemporaryDirectory scratch = new();

    private string Copies => scratch["copies"];

    public Task InitializeAsync() => Releases.ExtractAsync("ce9dee5/rules-13.tgz", scratch.Path);

    public Task DisposeAsync() => Task.CompletedTask;

    public void Dispose() => scratch.Dispose();

    [Fact]
    public Task Commands_that_threw_replay_to_the_same_states_and_notifications() => VirtualTime.RunAsync(async () =>
    {
        var recorded = File.ReadAllLines(Path.Combine(Copies, Lines));
        Assert.Contains($"{SampleTills.Immutable} has: snapshot/Sell journal/Sell", recorded);
        Assert.Contains($"{SampleTills.Mutable} has: snapshot/SellAndThrow snapshot/Sell journal/SellAndThrow journal/Sell", recorded);
        await using var cluster = await StartAsync();

        foreach (var node in cluster.Names)
            Assert.Equal(recorded, await ReadAsync(cluster[node]));

        await SellAsync(cluster["c"], "later");
        var later = await ReadAsync(cluster["a"]);
        await Task.WhenAll(cluster.Names.Select(cluster.LosePowerAsync));
        await StartAllAsync(cluster);
        foreach (var node in cluster.Names)
            Assert.Equal(later, await ReadAsync(cluster[node]));
    });

    [Fact]
    public Task An_idempotency_key_that_a_snapshot_has_only_as_a_hash_is_not_applied_again() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await StartAsync();
        var watched = cluster["b"].Register<int>(Watched);
        var before = await watched.ReadAsync();

        await Assert.ThrowsAsync<OutcomeUnknownException>(() => watched.PutAsync(1, KeyOf(1)));

        Assert.Equal(Writes, before!.Value);
        Assert.Equal(before, await watched.ReadAsync());
    });

    [Fact]
    public Task A_watch_resumes_from_the_history_in_a_snapshot() => VirtualTime.RunAsync(async () =>
    {
        var after = WatchPosition.Parse(File.ReadAllText(Path.Combine(Copies, Position)));
        await using var cluster = await StartAsync();

        var changes = await cluster["c"].Register<int>(Watched).WatchAsync(after).Take(Writes - 1).ToListAsync();

        Assert.Equal(Enumerable.Range(2, Writes - 1), changes.Select(change => change.Value!.Value));
    });

    [Fact]
    public Task The_file_shapes_refuses_a_release_that_has_renamed_a_property() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Load(PaxosSetup.Empty.WithMachine(SampleTills.Immutable, () => new RenamedTill()));

        var refused = Assert.Throws<PaxosConfigurationException>(() => cluster.Start("a"));

        Assert.Contains("would misread", refused.Message);
        Assert.Contains("Item", refused.Message);
    });

    private async Task<SimulatedCluster> StartAsync()
    {
        var cluster = Load(SampleTills.Setup);
        await StartAllAsync(cluster);
        return cluster;
    }

    private SimulatedCluster Load(PaxosSetup setup) => StoredClusterTests.Load(Copies, SimulatedCluster.Create(nodes: 3, Settings, setup));

    private static Task StartAllAsync(SimulatedCluster cluster) => StoredClusterTests.StartAllAsync(cluster);

    private sealed record RenamedSale(string Article, SampleTills.Step Step);

    private sealed class RenamedTill() : StateMachine<SampleTills.Sales, RenamedSale, string>(new([], SampleTills.Step.Sell))
    {
        public override string Apply(RenamedSale command, in Context context) => command.Article;
    }
}
