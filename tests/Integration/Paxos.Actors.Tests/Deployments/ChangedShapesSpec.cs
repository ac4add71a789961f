using System.Text.Json.Serialization;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Monitoring;
using Paxos.Actors.Settings;
using Paxos.Actors.StateMachines;
using Paxos.Actors.Storage;
using Paxos.Actors.Tests.Healing;
using Paxos.Protocol.Log;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests.Deployments;

/// <summary>Two releases never read one command or state differently in silence.</summary>
public sealed class ChangedShapesSpec
{
    private const string Name = "orders";

    private static readonly PaxosSetup First = Release<Order>();
    private static readonly PaxosSetup Unversioned = Release<NextOrder>();
    private static readonly PaxosSetup Versioned = Versions(newest: 1);

    private static readonly (NextOrder Command, string Named)[] Additions =
    [
        (new(1) { DryRun = true }, "$.DryRun"),
        (new(1) { Retries = 7 }, "$.Retries"),
        (new(1) { Lines = [new("tea"), new("cup", Note: "blue")] }, "$.Lines[1].Note"),
        (new(1, NextSpeed.Express), "$.Speed to 2"),
        (new(1) { Extras = NextExtras.Gift | NextExtras.Card }, "$.Extras to 5"),
        (new Cancel(), "$.$type"),
    ];

    private enum Speed { Slow, Fast }

    private enum NextSpeed { Slow, Fast, Express }

    private enum InsertedSpeed { Slow, Medium, Fast }

    [Flags]
    private enum Extras { None = 0, Gift = 1, Insured = 2 }

    [Flags]
    private enum NextExtras { None = 0, Gift = 1, Insured = 2, Card = 4 }

    [Fact]
    [Trait("Tier", "ci")]
    public Task An_addition_is_refused_while_a_member_is_down_and_can_be_rolled_back() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(setup: First);
        await DeployAsync(cluster, Unversioned);
        await cluster.DeployAsync("b", Unversioned);
        await cluster.ReadyAsync();
        await cluster.StopAsync("c");
        var client = cluster.StartApp(setup: Unversioned);

        foreach (var orders in new[] { Orders<NextOrder>(cluster["a"]), Orders<NextOrder>(client) })
        {
            await using var session = await orders.OpenSessionAsync(TimeSpan.FromSeconds(30));
            foreach (var (command, named) in Additions)
            {
                await WaitsAsync(() => orders.ApplyAsync(command), named);
                await WaitsAsync(() => session.ApplyAsync(command), named);
            }
            // The default of Retries is not 0, and no release has declared the speed 9.
            await session.ApplyAsync(new(1, (NextSpeed)(orders == Orders<NextOrder>(cluster["a"]) ? 9 : 1)) { Lines = [new("tea")] });
            await orders.ApplyAsync(new(1) { Extras = NextExtras.Gift | NextExtras.Insured }, $"key-{session.Number}");
        }
        await WaitsAsync(() => Orders<NextOrder>(cluster["a"]).ApplyAsync(new(1) { Retries = 0 }), "$.Retries");
        Assert.Equal(4, await Orders<NextOrder>(cluster["a"]).QueryAsync(new NextOrder(1) { DryRun = true }));

        await cluster.DeployAsync("c", First);
        await DeployAsync(cluster, First);
        Assert.Equal(5, await Orders<Order>(cluster["a"]).ApplyAsync(new(1)));
    });

    [Fact]
    public Task A_member_refuses_what_only_its_client_knows() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(nodes: 1, setup: First);
        var orders = Orders<NextOrder>(cluster.StartApp(setup: Unversioned));

        foreach (var (command, named) in Additions.Where(each => each.Command.Retries == 3))
            await RefusedAsync(() => orders.ApplyAsync(command with { Retries = 0 }), named, "Deploy the members");
        await RefusedAsync(() => orders.ApplyAsync(new(1)), "$.Retries");

        Assert.Equal(1, await orders.ApplyAsync(new(1, NextSpeed.Fast) { Retries = 0, Lines = [new("tea")] }));
    });

    [Fact]
    public Task An_old_client_may_write_a_computed_property_that_later_versions_lack() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(nodes: 1, setup: Release<Box<ComputingLine>>());

        foreach (var version in (int[])[1, 2])
        {
            await DeployAsync(cluster, Versions<Box<Line>>(version));
            var old = Orders<Box<ComputingLine>>(cluster.StartApp($"old-{version}", setup: Release<Box<ComputingLine>>()));
            Assert.Equal(version, await old.ApplyAsync(new(new("tea"))));
        }

        var newer = Orders<Box<NextLine>>(cluster.StartApp(setup: Release<Box<NextLine>>()));
        await RefusedAsync(() => newer.ApplyAsync(new(new("tea", Note: "green"))), "$.Value.Note");
    });

    [Fact]
    public Task The_additions_of_a_version_are_recorded_when_it_comes_into_force() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(nodes: 1, setup: First);
        await DeployAsync(cluster, Versions(newest: 0));
        await Assert.ThrowsAsync<NotAppliedException>(() => Orders<NextOrder>(cluster["a"]).ApplyAsync(new(1) { DryRun = true }));
        await DeployAsync(cluster, First);

        await DeployAsync(cluster, Versioned);
        foreach (var (command, _) in Additions)
            await Orders<NextOrder>(cluster["a"]).ApplyAsync(command);

        await DoesNotStartAsync(cluster, Versions<Order>(newest: 2), "version 1", "command.DryRun");
        await DeployAsync(cluster, Versions<LastOrder>(newest: 1));
        await Orders<LastOrder>(cluster["a"]).ApplyAsync(new() { IsUrgent = true });
        await DoesNotStartAsync(cluster, Versioned, "version 1", "command.IsUrgent");
    });

    [Fact]
    public Task A_release_that_would_misread_does_not_start_and_writes_nothing() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(nodes: 1, setup: First);
        await Orders<Order>(cluster["a"]).ApplyAsync(new(1));
        await cluster.StopAsync("a");
        var before = Files();

        await DoesNotStartAsync(cluster, Release<Line>().WithMachine("other", () => new Counter<Line>()), "'orders'", "command.Count");
        await DoesNotStartAsync(cluster, PaxosSetup.Empty.WithMachine(Name, () => new Renumbered()), "Fast of state.Last is written");
        Assert.Equal(before, Files());

        await DeployAsync(cluster, First);
        await cluster.StopAsync("a");
        File.Delete(FileOf(cluster, "a"));
        await DeployAsync(cluster, Release<Line>());
        await DoesNotStartAsync(cluster, First, "command.Item");

        List<string> Files() =>
            [.. Directory.GetFiles(cluster.DirectoryOf("a")).Order().Select(file => file + Convert.ToHexString(File.ReadAllBytes(file)))];
    });

    [UnixTheory]
    [InlineData("backup")]
    [InlineData("last copy")]
    [InlineData("disk")]
    [Trait("Tier", "ci")]
    public Task A_restored_cluster_refuses_a_release_that_would_misread_its_data(string source) => VirtualTime.RunAsync(async () =>
    {
        using var folder = new TemporaryDirectory();
        await using var old = await Simulated.StartAsync(nodes: 1, setup: First);
        await DeployAsync(old, Unversioned);
        await Orders<NextOrder>(old["a"]).ApplyAsync(new(1) { DryRun = true });
        await using var cluster = Simulated.Create(nodes: 1, setup: Unversioned);
        if (source == "disk")
        {
            await old.CrashAsync("a");
            await cluster.RecoverAsync(old.DirectoryOf("a"), "a");
        }
        else
        {
            if (source == "last copy")
            {
                Directory.Delete(old.DirectoryOf("a"), recursive: true);
                await old.UntilAsync(() => old["a"].Status.State == NodeState.Failed, "a has stopped");
            }
            await using (var file = File.Create(folder["backup"]))
                await (source == "backup" ? old["a"].BackupAsync(file) : old["a"].BackupLastCopyAsync(file));
            await cluster.RestoreAsync(folder["backup"], "a");
        }

        await DoesNotStartAsync(cluster, First, "command.DryRun");
        await DoesNotStartAsync(cluster, PaxosSetup.Empty.WithMachine(Name, () => new Renumbered()), "Fast of state.Last is written");

        await DeployAsync(cluster, Release<LastOrder>());
        Assert.Equal(2, await Orders<LastOrder>(cluster["a"]).ApplyAsync(new() { IsUrgent = true }));
    });

    [Theory]
    [InlineData("missing")]
    [InlineData("damaged")]
    [Trait("Tier", "ci")]
    public Task A_recovery_needs_no_intact_record(string fault) => VirtualTime.RunAsync(async () =>
    {
        await using var old = await Simulated.StartAsync(nodes: 1, setup: First);
        await Orders<Order>(old["a"]).ApplyAsync(new(1));
        await old.CrashAsync("a");
        if (fault == "missing")
            File.Delete(FileOf(old, "a"));
        else
            File.WriteAllText(FileOf(old, "a"), "{");
        await using var cluster = Simulated.Create(nodes: 1, setup: First);

        var recovered = await cluster.RecoverAndReportAsync(old.DirectoryOf("a"), "a");
        await DeployAsync(cluster, First);

        Assert.Equal(2, await Orders<Order>(cluster["a"]).ApplyAsync(new(1)));
        Assert.Equal(
            fault == "damaged" ? [$"The file {FileOf(old, "a")} cannot be read: Its checksum does not match."] : [],
            recovered.Problems.Select(problem => problem.What));
    });

    [Theory]
    [InlineData("a backup that omits the machine")]
    [InlineData("a disk that has lost its journal")]
    [Trait("Tier", "ci")]
    public Task A_restored_cluster_has_no_record_of_a_version_that_its_data_lacks(string source) => VirtualTime.RunAsync(async () =>
    {
        using var folder = new TemporaryDirectory();
        await using var old = await Simulated.StartAsync(SpecJournal.Sqlite, nodes: 1, setup: First);
        await Orders<Order>(old["a"]).ApplyAsync(new(1));
        await DeployAsync(old, Versioned);
        await Orders<NextOrder>(old["a"]).ApplyAsync(new(1) { DryRun = true });
        await using var cluster = Simulated.Create(nodes: 1, setup: First);
        if (source.Contains("backup", StringComparison.Ordinal))
        {
            await DeployAsync(old, PaxosSetup.Empty.WithMachine("other", () => new Counter<Line>()));
            await using (var file = File.Create(folder["backup"]))
                await old["a"].BackupAsync(file);
            Assert.Equal([Name], (await cluster.RestoreAsync(folder["backup"], "a")).OmittedGroups);
        }
        else
        {
            await old.CrashAsync("a");
            foreach (var file in Directory.GetFiles(old.DirectoryOf("a"), $"{DataDirectory.JournalName}*"))
                File.Delete(file);
            var recovered = await cluster.RecoverAndReportAsync(old.DirectoryOf("a"), "a", isPartial: true);
            Assert.Equal(0, Assert.Single(recovered.Logs, log => log.Group.ToString() == Name).Snapshot!.State!.Version);
        }

        await DeployAsync(cluster, Release<NextLine>());

        await Orders<NextLine>(cluster["a"]).ApplyAsync(new("tea", Note: "green"));
        await DoesNotStartAsync(cluster, Release<Line>(), "version 0", "command.Note");
    });

    [Fact]
    [Trait("Tier", "ci")]
    public Task A_node_that_joins_again_has_a_record_and_so_has_its_old_data() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(HealingCluster.Heals, setup: First);
        var aside = Path.Combine(cluster.DirectoryOf("c"), $"replaced-{cluster["c"].Status.Incarnation}");
        await Task.WhenAll(cluster.Up.Select(cluster.StopAsync));
        cluster.Wipe("a");
        await cluster.RecoverAsync(cluster.DirectoryOf("b"), "a");
        cluster.Start("a");

        await cluster.Start("c", "paxos.healing.rejoin-after-restore = on").WhenQuarantined;
        await cluster.RestartAsync("c");
        await cluster.HasAsync("a/c");

        Assert.Contains(Name, ShapeRecord.Decode(ShapesFile.Read(aside)));
        Assert.Equal(ShapesFile.Read(aside), ShapesFile.Read(cluster.DirectoryOf("c")));
    });

    [Theory]
    [InlineData("missing", null)]
    [InlineData("damaged", "cannot be read")]
    [InlineData("unwritable", "cannot be written")]
    [Trait("Tier", "ci")]
    public Task A_node_serves_without_its_record(string fault, string? warning) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(nodes: 1, setup: First);
        var file = FileOf(cluster, "a");
        if (fault == "missing")
            File.Delete(file);
        else if (fault == "damaged")
            File.WriteAllText(file, File.ReadAllText(file).Replace("Count", "Mount", StringComparison.Ordinal));
        else
            Directory.CreateDirectory($"{file}.new");

        await DeployAsync(cluster, Versioned);

        Assert.Equal(1, await Orders<NextOrder>(cluster["a"]).ApplyAsync(new(1) { Retries = 7, DryRun = true }));
        Assert.Equal(warning is not null, cluster.Lines("a", $"{file} {warning}").Count > 0);
        await DoesNotStartAsync(cluster, Versions<Line>(newest: 1), "command.Count");
    });

    [Fact]
    [Trait("Tier", "ci")]
    public Task A_node_without_a_record_rolls_back_while_its_version_is_not_in_force() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(setup: First);
        File.Delete(FileOf(cluster, "a"));
        await DeployAsync(cluster, Versioned);

        await DeployAsync(cluster, First);

        Assert.Equal(1, await Orders<Order>(cluster["a"]).ApplyAsync(new(1)));
        await DoesNotStartAsync(cluster, Release<Line>(), "version 0");
    });

    [Fact]
    [Trait("Tier", "ci")]
    public Task A_single_node_for_development_is_exempt() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(nodes: 1, setup: First);
        await DoesNotStartAsync(cluster, Release<Line>(), "command.Count");
        var config = Akka.Configuration.ConfigurationFactory.ParseString("paxos.single-node = on")
            .WithFallback($"paxos.data-dir = {System.Text.Json.JsonSerializer.Serialize(cluster.DirectoryOf("a"))}")
            .WithFallback(PaxosExtension.DefaultConfig());
        var settings = new PaxosSettings(config.GetConfig("paxos"), "127.0.0.1:4053");

        Assert.Null(new RecordedShapes(settings, Release<Line>().Machines, Akka.Event.NoLogger.Instance).Of(Name));
    });

    private static PaxosSetup Release<TCommand>() => PaxosSetup.Empty.WithMachine(Name, () => new Counter<TCommand>());

    private static PaxosSetup Versions(int newest) => Versions<NextOrder>(newest);

    private static PaxosSetup Versions<TCommand>(int newest) =>
        PaxosSetup.Empty.WithMachine(Name, () => new VersionedCounter<TCommand>(newest));

    private static IStateMachineClient<TCommand, int> Orders<TCommand>(IPaxos paxos) => paxos.StateMachine<TCommand, int>(Name);

    private static string FileOf(SimulatedCluster cluster, string node) => Path.Combine(cluster.DirectoryOf(node), ShapesFile.Name);

    private static async Task DeployAsync(SimulatedCluster cluster, PaxosSetup release)
    {
        await cluster.DeployAsync("a", release);
        await cluster.ReadyAsync();
    }

    private static async Task DoesNotStartAsync(SimulatedCluster cluster, PaxosSetup release, params string[] parts) =>
        Names(await Assert.ThrowsAsync<PaxosConfigurationException>(() => cluster.DeployAsync("a", release)), parts);

    private static async Task RefusedAsync(Func<Task> call, params string[] parts) =>
        Names(await Assert.ThrowsAsync<ArgumentException>(call), parts);

    private static async Task WaitsAsync(Func<Task> call, string part) =>
        Names(await Assert.ThrowsAsync<NotAppliedException>(call), [part, "node c is not heard"]);

    private static void Names(Exception refusal, string[] parts) =>
        Assert.All(parts, part => Assert.Contains(part, refusal.Message, StringComparison.Ordinal));

    private sealed record Line(string Item);

    private sealed record ComputingLine(string Item)
    {
        public int Letters => Item.Length;
    }

    private sealed record Box<T>(T Value);

    private sealed record NextLine(string Item, string? Note = null);

    private sealed record Order(int Count, Speed Speed = Speed.Slow, Extras Extras = Extras.None, Line[]? Lines = null);

    [JsonDerivedType(typeof(Cancel), "cancel")]
    private record NextOrder(int Count, NextSpeed Speed = NextSpeed.Slow, NextExtras Extras = NextExtras.None, NextLine[]? Lines = null)
    {
        public bool DryRun { get; init; }

        public int Retries { get; init; } = 3;
    }

    private sealed record Cancel() : NextOrder(0);

    [JsonDerivedType(typeof(LastCancel), "cancel")]
    private record LastOrder(bool IsUrgent = false) : NextOrder(1);

    private sealed record LastCancel : LastOrder;

    private sealed record Tally(int Commands, Speed Last);

    private sealed record RenumberedTally(int Commands, InsertedSpeed Last);

    private class Counter<TCommand>() : StateMachine<Tally, TCommand, int>(new Tally(0, Speed.Slow))
    {
        public override int Apply(TCommand command, in Context context) => (State = State with { Commands = State.Commands + 1 }).Commands;

        public override int Query(TCommand question) => State.Commands;
    }

    private sealed class VersionedCounter<TCommand>(int newestVersion) : Counter<TCommand>, IVersionedMachine<TCommand>
    {
        public int NewestVersion => newestVersion;

        public int VersionOf(TCommand command) => command is Order || Equals(command, new NextOrder(1)) ? 0 : 1;

        public void UseVersion(int version)
        {
        }
    }

    private sealed class Renumbered() : StateMachine<RenumberedTally, Order, int>(new RenumberedTally(0, InsertedSpeed.Slow))
    {
        public override int Apply(Order command, in Context context) => 0;
    }
}
