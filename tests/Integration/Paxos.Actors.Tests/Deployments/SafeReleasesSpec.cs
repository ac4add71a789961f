using System.Text.Json.Serialization;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Monitoring;
using Paxos.Actors.StateMachines;
using Paxos.Actors.Storage;
using Paxos.Actors.Tests.Healing;
using Paxos.Protocol.Log;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests.Deployments;

/// <summary>A release without a version may add to the commands, and may change the types that the log does not have.</summary>
[Trait("Tier", "ci")]
public sealed class SafeReleasesSpec
{
    private const string Name = "stock";

    private static readonly Dictionary<string, (PaxosSetup, Func<IPaxos, Task>, Func<IPaxos, Task>, string)> Additions = new()
    {
        ["a property"] = Adding(new Signed(1), new Signed(1, "ann"), "User"),
        ["a wider number"] = Adding(new Move<decimal>(1), new Move<decimal>(1.5m), "Count"),
        ["a nullable number"] = Adding(new Move<int?>(1), new Move<int?>(null), "Count"),
        ["a case"] = Adding(new Move<Amount>(1), new Move<Amount>("all"), "Count"),
    };

    public static TheoryData<string> AllAdditions => [.. Additions.Keys];

    private static PaxosSetup First => Release<Move<int>, Peek>();

    [Theory]
    [MemberData(nameof(AllAdditions))]
    public Task An_addition_works_once_all_members_have_it_and_then_stays(string addition) => VirtualTime.RunAsync(async () =>
    {
        var (release, applyOld, applyNew, part) = Additions[addition];
        await using var cluster = await Simulated.StartAsync(setup: First);
        await ApplyAsync(cluster["a"], new Move<int>(1));
        await DeployAsync(cluster, release, "a", "b");
        await NotAppliedAsync(() => applyNew(cluster["a"]), part, "node c runs a release with other commands");
        await DeployAsync(cluster, release, "c");
        await applyOld(cluster["c"]);
        await cluster.StopAsync("c");
        await NotAppliedAsync(() => applyNew(cluster["a"]), part, "node c is not heard");
        // No command has used the addition so far.
        await DeployAsync(cluster, First, "c", "a");
        await DeployAsync(cluster, release, "a", "c");

        await applyNew(cluster["a"]);

        await cluster.LosePowerAsync("c");
        await DoesNotStartAsync(cluster, "c", First, part);
        await applyNew(cluster["b"]);
        await DoesNotStartAsync(cluster, "a", First, part);
        await DeployAsync(cluster, release, "a");
        await applyNew(cluster["a"]);
    });

    [Fact]
    public Task No_addition_enters_the_log_until_each_member_has_written_it() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(setup: First);
        await ApplyAsync(cluster["a"], new Move<int>(1));
        await DeployAsync(cluster, Release<Signed, Peek>(), "a", "b", "c");
        var blocking = Directory.CreateDirectory($"{FileOf(cluster, "c")}.new");

        await NotAppliedAsync(() => ApplyAsync(cluster["a"], new Signed(1, "ann")), "node c has not recorded it");
        await DeployAsync(cluster, Release<Signed, Peek>(), "a");
        await NotAppliedAsync(() => ApplyAsync(cluster["a"], new Signed(1, "ann")), "node c has not recorded it");
        Assert.Single(cluster.Lines("c", "cannot be written"));

        blocking.Delete();
        Assert.Equal(2, await ApplyAsync(cluster["a"], new Signed(1, "ann")));
    });

    [Theory]
    [MemberData(nameof(AllAdditions))]
    public Task A_node_that_joins_during_a_rollout_waits_with_an_addition(string addition) => VirtualTime.RunAsync(async () =>
    {
        var (release, applyOld, applyNew, part) = Additions[addition];
        await using var cluster = await Simulated.StartAsync(setup: First);
        await ApplyAsync(cluster["a"], new Move<int>(1));
        await StartNewNodeAsync(cluster, "d", release);
        await AddAsync(cluster, "d");

        await applyOld(cluster["d"]);
        await NotAppliedAsync(() => applyNew(cluster["d"]), part, "runs a release with other commands");

        await DeployAsync(cluster, First, "d");
        await DeployAsync(cluster, release, "a", "b", "c", "d");
        await applyNew(cluster["d"]);
    });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public Task A_node_does_not_join_with_a_release_that_would_misread_the_log(bool isOlder) => VirtualTime.RunAsync(async () =>
    {
        var current = Release<Signed, Peek>();
        var (wrong, part) = isOlder ? (First, "User is removed") : (Release<Move<string>, Peek>(), "Int32 to String");
        await using var cluster = await Simulated.StartAsync(setup: current);
        await ApplyAsync(cluster["a"], new Signed(1, "ann"));

        await StartNewNodeAsync(cluster, "d", wrong);
        await cluster.UntilAsync(() => cluster.Lines("d", "does not join").Count > 0, "d refuses");
        var adding = cluster["a"].Members.AddAsync("d");
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(5));

        Assert.Equal(NodeState.Forming, cluster["d"].Status.State);
        Assert.Contains(part, cluster["d"].Status.Reason, StringComparison.Ordinal);
        Assert.False(File.Exists(FileOf(cluster, "d")));
        Assert.Equal(2, await ApplyAsync(cluster["a"], new Signed(1, "bob")));

        await cluster.DeployAsync("d", current);
        await adding;
        await cluster.ReadyAsync();
        Assert.Equal(3, await ApplyAsync(cluster["d"], new Signed(1, "cem")));
    });

    [Fact]
    public Task Self_healing_does_not_add_a_node_that_refuses_to_join() => VirtualTime.RunAsync(async () =>
    {
        var current = Release<Signed, Peek>();
        await using var cluster = await Simulated.StartAsync(HealingCluster.Heals, setup: current);
        await ApplyAsync(cluster["a"], new Signed(1, "ann"));
        await cluster.CrashAsync("c");
        cluster.Wipe("c");

        await cluster.DeployAsync("c", First);
        await HealingCluster.OutwaitAsync();

        Assert.NotEmpty(cluster.Lines("c", "does not join"));
        Assert.Empty(cluster["a"].Status.Healing!.Changes);
        await cluster.DeployAsync("c", current);
        await cluster.HasAsync("abc/");
        Assert.Equal(2, await ApplyAsync(cluster["c"], new Signed(1, "bob")));
    });

    [Fact]
    public Task A_node_that_joins_without_the_machine_keeps_its_record_for_a_later_release() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(setup: First);
        await ApplyAsync(cluster["a"], new Move<int>(1));
        await StartNewNodeAsync(cluster, "d", PaxosSetup.Empty);

        _ = Eventually.SucceedsAsync(() => cluster["a"].Members.AddAsync("d"));
        await cluster.UntilAsync(() => cluster["d"].Status.State == NodeState.Running, "d joins");

        await DoesNotStartAsync(cluster, "d", Release<Move<string>, Peek>(), "Int32 to String");
    });

    [Fact]
    public Task A_node_that_copies_a_snapshot_knows_which_types_were_logged() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync("paxos.log { snapshot-every-slots = 2, retain-slots = 1 }", setup: First);
        await Stock<Move<int>, Peek>(cluster["a"]).ApplyAsync(new Peek("tea", Verbose: true));
        for (var count = 0; count < 20; count++)
            await ApplyAsync(cluster["a"], new Move<int>(1));

        await StartNewNodeAsync(cluster, "d", First);
        await AddAsync(cluster, "d");

        Assert.NotEmpty(cluster.Lines("d", "Group stock was restored from another node"));
        await DoesNotStartAsync(cluster, "d", Release<Move<int>, ShortPeek>(), "command(Peek).Verbose");
    });

    [Fact]
    public Task A_query_may_change_until_it_is_logged() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(nodes: 1, setup: First);
        await ApplyAsync(cluster["a"], new Move<int>(1));
        Assert.Equal(1, await Stock<Move<int>, Peek>(cluster["a"]).QueryAsync(new Peek("tea", Verbose: true)));

        await DeployAsync(cluster, Release<Move<int>, ShortPeek>(), "a");
        await DeployAsync(cluster, First, "a");
        await DoesNotStartAsync(cluster, "a", Release<Move<string>, Peek>(), "Int32 to String");
        await DeployAsync(cluster, Release<Move<int>, ShortPeek>(), "a");
        await Stock<Move<int>, ShortPeek>(cluster["a"]).ApplyAsync(new ShortPeek("tea"));

        await DeployAsync(cluster, Release<Move<int>, ShortPeek>(), "a");
        await DoesNotStartAsync(cluster, "a", Release<Move<int>, int>(), "command(ShortPeek)");
    });

    [Fact]
    public Task A_derived_query_counts_as_logged_in_a_batch_and_in_a_record_without_the_list() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(nodes: 1, setup: Counting<Long.Command>());
        await DeployAsync(cluster, Counting<Short.Command>(), "a");
        await cluster.StopAsync("a");
        var json = File.ReadLines(FileOf(cluster, "a")).First();
        var withoutList = json.Replace("Unlogged", "Other", StringComparison.Ordinal);

        File.WriteAllBytes(FileOf(cluster, "a"), ChecksummedText.Encode($"{withoutList}\n"));
        await DoesNotStartAsync(cluster, "a", Counting<Short.Command>(), "command(peek).Verbose");

        File.WriteAllBytes(FileOf(cluster, "a"), ChecksummedText.Encode($"{json}\n"));
        await DeployAsync(cluster, Counting<Long.Command>(), "a");
        await cluster["a"].StateMachine<Long.Command, int>(Name).ApplyAsync(new Long.Batch([new Long.Peek(true)]));
        await DoesNotStartAsync(cluster, "a", Counting<Short.Command>(), "command(batch).Commands[](peek).Verbose");
    });

    [Fact]
    public Task A_node_does_not_misread_a_changed_type_that_an_old_release_logs_after_all() => VirtualTime.RunAsync(async () =>
    {
        var changed = Release<Move<int>, ShortPeek>();
        await using var cluster = await Simulated.StartAsync(setup: First);
        await DeployAsync(cluster, changed, "c");
        await NotAppliedAsync(() => Stock<Move<int>, ShortPeek>(cluster["c"]).ApplyAsync(new ShortPeek("tea")), "changed type");

        await Stock<Move<int>, Peek>(cluster["a"]).ApplyAsync(new Peek("tea", Verbose: true));
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(3));

        Assert.False(cluster["c"].Status.IsReady);
        Assert.NotEmpty(cluster.Lines("c", "command(Peek).Verbose is removed"));
        await DoesNotStartAsync(cluster, "c", changed, "command(Peek).Verbose");
        await DeployAsync(cluster, First, "c");
        Assert.Equal(2, await ApplyAsync(cluster["c"], new Move<int>(1)));
    });

    private static (PaxosSetup, Func<IPaxos, Task>, Func<IPaxos, Task>, string) Adding<TMove>(TMove old, TMove next, string part) =>
        (Release<TMove, Peek>(), node => ApplyAsync(node, old), node => ApplyAsync(node, next), part);

    private static PaxosSetup Release<TMove, TPeek>() => Counting<Command<TMove, TPeek>>();

    private static PaxosSetup Counting<TCommand>() => PaxosSetup.Empty.WithMachine(Name, () => new Counter<TCommand>());

    private static IStateMachineClient<Command<TMove, TPeek>, int> Stock<TMove, TPeek>(IPaxos node) =>
        node.StateMachine<Command<TMove, TPeek>, int>(Name);

    private static Task<int> ApplyAsync<TMove>(IPaxos node, TMove move) => Stock<TMove, Peek>(node).ApplyAsync(new(move));

    private static string FileOf(SimulatedCluster cluster, string node) => Path.Combine(cluster.DirectoryOf(node), ShapesFile.Name);

    private static async Task DeployAsync(SimulatedCluster cluster, PaxosSetup release, params string[] nodes)
    {
        foreach (var node in nodes)
        {
            await cluster.DeployAsync(node, release);
            await cluster.ReadyAsync();
        }
    }

    private static Task StartNewNodeAsync(SimulatedCluster cluster, string node, PaxosSetup release)
    {
        cluster.Join(node);
        return cluster.DeployAsync(node, release);
    }

    private static async Task AddAsync(SimulatedCluster cluster, string node)
    {
        await Eventually.SucceedsAsync(() => cluster["a"].Members.AddAsync(node));
        await cluster.ReadyAsync();
    }

    private static async Task DoesNotStartAsync(SimulatedCluster cluster, string node, PaxosSetup release, string part)
    {
        var refusal = await Assert.ThrowsAsync<PaxosConfigurationException>(() => cluster.DeployAsync(node, release));
        Assert.Contains(part, refusal.Message, StringComparison.Ordinal);
    }

    private static async Task NotAppliedAsync(Func<Task> call, params string[] parts)
    {
        var refusal = await Assert.ThrowsAsync<NotAppliedException>(call);
        Assert.All(parts, part => Assert.Contains(part, refusal.Message, StringComparison.Ordinal));
    }

    [JsonUnion(TypeClassifier = typeof(JsonUnionTypeStructuralClassifier))]
    private union Command<TMove, TPeek>(TMove, TPeek);

    private union Amount(int, string);

    private sealed record Move<T>(T Count);

    private sealed record Signed(int Count, string? User = null);

    private sealed record Peek(string Item, bool Verbose);

    private sealed record ShortPeek(string Item);

    private sealed class Counter<TCommand>() : StateMachine<int, TCommand, int>(0)
    {
        public override int Apply(TCommand command, in Context context) => ++State;

        public override int Query(TCommand question) => State;
    }

    private static class Long
    {
        [JsonDerivedType(typeof(Peek), "peek")]
        [JsonDerivedType(typeof(Batch), "batch")]
        public abstract record Command;

        public sealed record Peek(bool Verbose) : Command;

        public sealed record Batch(Command[] Commands) : Command;
    }

    private static class Short
    {
        [JsonDerivedType(typeof(Peek), "peek")]
        [JsonDerivedType(typeof(Batch), "batch")]
        public abstract record Command;

        public sealed record Peek : Command;

        public sealed record Batch(Command[] Commands) : Command;
    }
}
