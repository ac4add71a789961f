using Paxos.Actors.Exceptions;
using Paxos.Actors.Monitoring;
using Paxos.Actors.Tests.Healing;
using Paxos.Actors.Wire;
using Paxos.TestKit.Clusters;
using static Paxos.Actors.Tests.Healing.HealingCluster;

namespace Paxos.Actors.Tests.Membership;

/// <summary>Founders without a standing order, on addresses that are not on loopback.</summary>
public sealed class FoundingSpec
{
    private const string Waits = "paxos.bootstrap = auto\n";
    private const string AutoJoins = "paxos.auto-join = on\n";
    private const string NoOrder = "nobody has ordered a new cluster";

    public static readonly TheoryData<string> Modes = ["", AutoJoins];

    [Theory]
    [InlineData("", "a")]
    [InlineData(AutoJoins, "c")]
    public Task A_cluster_is_founded_once_even_if_all_volumes_get_lost(string mode, string founder) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Start(mode);
        await AssertAllWaitAsync(cluster);

        Assert.True(await cluster[founder].Members.FoundAsync());
        Assert.Equal("ann", await cluster[founder].DecideAsync("orders/17", "ann"));

        foreach (var node in cluster.Names)
            Assert.False(await cluster[node].Members.FoundAsync());
        Assert.Equal("ann", await cluster["b"].DecideAsync("orders/17", "bob"));

        await cluster.WipeAsync("a", "b", "c");
        await AssertAllWaitAsync(cluster);
    });

    [Theory]
    [MemberData(nameof(Modes))]
    public Task Orders_to_all_founders_at_their_start_found_one_cluster(string mode) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Start(mode);

        Assert.Contains(true, await Task.WhenAll(cluster.Names.Select(node => cluster[node].Members.FoundAsync())));

        await cluster.HasAsync("abc/");
    });

    [Fact]
    public Task An_order_that_comes_during_the_founding_does_not_find_an_existing_cluster() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create("paxos.bootstrap = on\n");
        var lost = cluster.Network.Lose(it => it.Message is Heartbeat { Hello.Genesis: not null });
        foreach (var node in cluster.Names)
            cluster.Start(node);
        await lost.FiredAsync(12);
        Assert.All(cluster.Names, node => Assert.Equal(NodeState.Forming, cluster[node].Status.State));

        var orders = cluster.Names.Select(node => cluster[node].Members.FoundAsync()).ToList();
        lost.Stop();

        Assert.All(await Task.WhenAll(orders), Assert.True);
    });

    [Theory]
    [InlineData("", "paxos.init = on")]
    [InlineData(AutoJoins, "paxos.init = on")]
    [InlineData("", "paxos.bootstrap = on")]
    public Task A_setting_of_one_founder_is_enough_and_is_harmless_later(string mode, string order) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create(Waits + mode);
        cluster.Start("b", order);
        await OutwaitAsync();
        Assert.DoesNotContain(NoOrder, cluster["b"].Status.Missing);
        cluster.Start("a");
        cluster.Start("c");
        await cluster.ReadyAsync();
        await cluster["a"].DecideAsync("orders/17", "ann");
        Assert.False(NamesTheOrder());

        await cluster.RestartAsync("b", more: order);

        await cluster.ReadyAsync();
        Assert.Equal("ann", await cluster["b"].DecideAsync("orders/17", "bob"));
        Assert.Equal(order is "paxos.init = on", NamesTheOrder());

        bool NamesTheOrder() => cluster["b"].Status.Notices.Any(notice => notice.Contains("Remove the order", StringComparison.Ordinal));
    });

    [Theory]
    [InlineData("", false)]
    [InlineData("", true)]
    [InlineData(AutoJoins, false)]
    public Task An_order_that_was_refused_or_canceled_founds_nothing_later(string mode, bool cancels) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create(Waits + mode);
        cluster.Start("a");
        cluster.Start("b");
        await OutwaitAsync();
        using var cancel = new CancellationTokenSource();

        var order = cluster["a"].Members.FoundAsync(cancel.Token);
        if (cancels)
        {
            cancel.Cancel();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => order);
        }
        else
        {
            Assert.Contains("Waiting for c", (await Assert.ThrowsAsync<MembershipRefusedException>(() => order)).Message);
        }

        cluster.Start("c");
        await AssertAllWaitAsync(cluster);
    });

    [Theory]
    [InlineData("c", false)]
    [InlineData("a", true)]
    [InlineData("b", true)]
    public Task An_order_ends_with_its_process_or_with_any_directory(string node, bool isWiped) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Start("");
        var lost = cluster.Network.Lose(it => it.Message is Heartbeat { Hello.Order: not null });
        await Assert.ThrowsAsync<OutcomeUnknownException>(() => cluster["c"].Members.FoundAsync());
        Assert.NotEqual(0, lost.Fired);

        await (isWiped ? cluster.WipeAsync(node) : cluster.RestartAsync(node));
        await OutwaitAsync();
        lost.Stop();
        await AssertAllWaitAsync(cluster);

        Assert.True(await cluster["c"].Members.FoundAsync());
    });

    [Theory]
    [InlineData("", "a")]
    [InlineData("", "a,b")]
    [InlineData(AutoJoins, "a")]
    [InlineData(AutoJoins, "a,c")]
    public Task An_order_to_wiped_nodes_of_a_living_cluster_founds_nothing(string mode, string nodes) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Start(mode);
        await cluster["a"].Members.FoundAsync();
        await cluster.ReadyAsync();

        await cluster.WipeAsync(nodes.Split(','));

        var order = cluster["a"].Members.FoundAsync();
        if (mode is "")
            Assert.Contains("by the incarnation", (await Assert.ThrowsAsync<NotAppliedException>(() => order)).Message);
        else
            Assert.False(await order);
        await OutwaitAsync();
        Assert.All(nodes.Split(','), node => Assert.NotEqual(NodeState.Running, cluster[node].Status.State));
    });

    [Theory]
    [MemberData(nameof(Modes))]
    public Task The_wiped_only_founder_of_a_grown_cluster_hears_the_members_first(string mode) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create(Waits + mode, nodes: 1);
        await cluster.Start("a").Members.FoundAsync();
        cluster.Join("b");
        await cluster["a"].Members.AddAsync("b");
        await cluster.HasAsync("ab/");
        await cluster.CrashAsync("a");
        await OutwaitAsync();

        cluster.Wipe("a");
        cluster.Start("a", "paxos.init = on");

        await cluster.SaysAsync("a", mode is "" ? "by the incarnation" : "The cluster exists");
        await OutwaitAsync();
        Assert.NotEqual(NodeState.Running, cluster["a"].Status.State);
    });

    [Fact]
    public Task A_node_that_joins_takes_no_order() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create(Waits + "paxos.join = on\npaxos.init = on", nodes: 1);

        var refusal = await Assert.ThrowsAsync<NotAppliedException>(() => cluster.Start("a").Members.FoundAsync());

        Assert.Contains("paxos.join is on", refusal.Message);
        await OutwaitAsync();
        Assert.Equal(NodeState.Forming, cluster["a"].Status.State);
    });

    private static SimulatedCluster Start(string mode)
    {
        var cluster = Simulated.Create(Waits + mode);
        foreach (var node in cluster.Names)
            cluster.Start(node);
        return cluster;
    }

    private static async Task AssertAllWaitAsync(SimulatedCluster cluster)
    {
        await OutwaitAsync();
        Assert.All(cluster.Names, node => Assert.Contains(NoOrder, cluster[node].Status.Missing));
    }
}
