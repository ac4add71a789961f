using Paxos.Actors.Exceptions;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

/// <summary>The choice of the protocol that keeps the log of a group.</summary>
public sealed class ProtocolsSpec
{
    private const string Raft = "paxos.protocol = raft";
    private const string Paxos = "paxos.protocol = paxos";

    [Fact]
    public Task Each_group_has_its_own_protocol() => VirtualTime.RunAsync(async () =>
    {
        var setup = PaxosSetup.Empty.WithMachine("sum", () => new Sum());
        await using var cluster = await Simulated.StartAsync($"{Paxos}\npaxos.protocols.sum = raft", setup: setup);

        await cluster["a"].Register<string>("color").WriteAsync("blue");
        await cluster["b"].StateMachine<int, int>("sum").ApplyAsync(2);

        Assert.Equal(5, await cluster["c"].StateMachine<int, int>("sum").ApplyAsync(3));
        Assert.Equal(["default paxos", "sum raft"], cluster["a"].Status.Groups.Select(group => $"{group.Group} {group.Protocol}"));
        Assert.Equal(0, RefusingSerializer.Refused);
    });

    [Fact]
    public Task A_start_with_another_protocol_is_refused() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(Raft);
        await cluster["a"].Register<string>("color").WriteAsync("blue");
        await cluster.CrashAsync("c");
        var refused = Assert.Throws<PaxosConfigurationException>(() => cluster.Start("c", Paxos));
        Assert.Contains("made with raft", refused.Message, StringComparison.Ordinal);
        cluster.Start("c");
        await cluster.ReadyAsync();
        Assert.Equal("blue", (await cluster["c"].Register<string>("color").ReadAsync())?.Value);
    });

    [Theory]
    [InlineData("paxos", "raft")]
    [InlineData("raft", "paxos")]
    [Trait("Tier", "ci")]
    public Task A_backup_and_a_restore_change_the_protocol_and_keep_the_data(string from, string to) => VirtualTime.RunAsync(async () =>
    {
        using var folder = new TemporaryDirectory();
        var setup = PaxosSetup.Empty.WithMachine("sum", () => new Sum());
        await using var old = await Simulated.StartAsync($"paxos.protocol = {from}", setup: setup);
        await old.StopAsync("c");
        var written = await old["a"].Register<string>("color").WriteAsync("blue");
        await old["b"].StateMachine<int, int>("sum").ApplyAsync(2);
        var names = await old.DecideManyAsync(3);
        var refused = Assert.Throws<PaxosConfigurationException>(() => old.Start("c", $"paxos.protocol = {to}"));
        Assert.Matches("first stop the clients.*'paxos backup'.*'paxos restore --replace --protocol'", refused.Message);

        await old.Start("c").ReadyAsync();
        await using (var file = File.Create(folder["backup"]))
            await old["c"].BackupAsync(file);
        await Task.WhenAll(old.Up.Select(old.StopAsync));
        await using var next = Simulated.Create($"paxos.protocol = {to}", setup: setup);
        await next.RestoreAsync(folder["backup"], "a", protocol: to);
        await next.Start("a").ReadyAsync();

        Assert.Equal([$"default {to}", $"sum {to}"], next["a"].Status.Groups.Select(group => $"{group.Group} {group.Protocol}"));
        var read = await next["a"].Register<string>("color").ReadAsync();
        Assert.Equal(("blue", written.Version), (read!.Value, read.Version));
        Assert.Equal(5, await next["a"].StateMachine<int, int>("sum").ApplyAsync(3));
        await next.AssertDecidedAsync("a", names);
    });

    [Theory]
    [InlineData("paxos.protocol = rafft", "paxos.protocol is 'rafft'", "Use paxos or raft")]
    [InlineData("paxos.protocols.default = zab", "paxos.protocols.default is 'zab'", "Use paxos or raft")]
    [InlineData("paxos.protocols.bnak = raft", "paxos.protocols.bnak names a group that this node does not have", "Its groups are default")]
    public Task A_wrong_name_is_refused_with_the_right_ones(string settings, params string[] words) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create(settings);
        var refused = Assert.Throws<PaxosConfigurationException>(() => cluster.Start("a"));
        Assert.All(words, word => Assert.Contains(word, refused.Message, StringComparison.Ordinal));
    });

    [Fact]
    public Task Nodes_with_different_protocols_do_not_find_each_other() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create();
        cluster.Start("a", Raft);
        cluster.Start("b", Raft);
        cluster.Start("c", Paxos);
        await SaysAsync(cluster, "a", "Node c uses paxos for the log of group 'default', and this node uses raft");
        await SaysAsync(cluster, "c", "Node a uses raft for the log of group 'default', and this node uses paxos");
    });

    [Fact]
    public Task A_running_node_that_the_others_ignore_says_why() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        await Task.WhenAll(cluster.CrashAsync("a"), cluster.CrashAsync("b"), cluster.CrashAsync("c"));
        // The group of the leases is new, so each node could choose its protocol.
        cluster.Start("a", "paxos.leases = on\npaxos.protocols.paxos-leases = paxos");
        cluster.Start("b", "paxos.leases = on\npaxos.protocols.paxos-leases = paxos");
        cluster.Start("c", "paxos.leases = on\npaxos.protocols.paxos-leases = raft");
        await SaysAsync(cluster, "c", "Node a uses paxos for the log of group 'paxos-leases', and this node uses raft");
        await cluster["a"].Register<string>("color").WriteAsync("blue");
    });

    private static Task SaysAsync(SimulatedCluster cluster, string node, string words) => Eventually.HoldsAsync(
        () => cluster[node].Status.Missing?.Contains(words, StringComparison.Ordinal) == true,
        () => $"{node}: {cluster[node].Status.State} {cluster[node].Status.Missing}");
}
