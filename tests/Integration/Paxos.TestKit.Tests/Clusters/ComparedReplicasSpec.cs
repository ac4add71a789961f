using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Serialization;
using Paxos.Actors;
using Paxos.Actors.Registers;
using Paxos.Actors.StateMachines;
using Paxos.Protocol.Log;
using Paxos.TestKit.Clusters;

namespace Paxos.TestKit.Tests.Clusters;

[Trait("Tier", "ci")]
public sealed class ComparedReplicasSpec
{
    private const string Name = "hall";
    private const string Differ = "The replicas of the state machine 'hall' differ.";

    private static readonly VirtualTimeOptions Once = new() { RepeatsFailedSeed = false };

    [Theory]
    [InlineData("answers with its own number", "different results")]
    [InlineData("stores its own number", "different states")]
    [InlineData("gives out the first seat of a set", "different results")]
    [InlineData("stores the first seat of a set", "different states")]
    [InlineData("stores the first key of a dictionary", "different states")]
    [InlineData("lists the seats of a set", "different states")]
    [InlineData("has a codec that loses data", "Freeze or Restore")]
    [InlineData("stores its own number in a field", "different states")]
    [InlineData("restores a field only in part", "Freeze or Restore")]
    public async Task The_first_line_of_the_report_says_that_the_replicas_differ(string machine, string words)
    {
        var failure = await Assert.ThrowsAsync<SpecFailedException>(() => VirtualTime.RunAsync(Once, () => UseAsync(machine)));

        Assert.StartsWith($"Seed 1 failed: {Differ}", failure.Message, StringComparison.Ordinal);
        Assert.Contains(words, failure.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("sorts its seats")]
    [InlineData("gives out the first seat of a set in its initial state")]
    [InlineData("stores the first key of a dictionary in its initial state")]
    [InlineData("lists its seats in a class that a restore replaces")]
    [InlineData("writes its own number into its snapshots")]
    public Task Snapshots_and_caches_may_differ_between_replicas(string machine) => VirtualTime.RunAsync(Once, () => UseAsync(machine));

    [Fact]
    public Task A_timeout_names_the_difference_that_the_nodes_have_found() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await SimulatedCluster.StartAsync(setup: SetupOf("answers with its own number"));
        cluster.ComparesReplicas = false;
        await cluster["a"].StateMachine<int, int>(Name).ApplyAsync(1);

        var timeout = await Assert.ThrowsAsync<TimeoutException>(() => cluster.UntilAsync(() => false, "never", TimeSpan.FromSeconds(5)));

        Assert.StartsWith("The replicas of the group 'hall' differ", timeout.Message, StringComparison.Ordinal);
    });

    [Fact]
    public async Task A_cluster_in_real_time_reports_the_difference_in_its_waits_and_at_its_end()
    {
        var cluster = await PaxosCluster.StartAsync(setup: SetupOf("stores its own number"));
        await cluster["a"].StateMachine<int, int>(Name).ApplyAsync(1);

        var ofWait = await Record.ExceptionAsync(() => cluster.UntilAsync(() => false, "never"));
        var ofEnd = await Record.ExceptionAsync(() => cluster.DisposeAsync().AsTask());

        Assert.All([ofWait, ofEnd], failure => Assert.StartsWith(Differ, failure?.Message, StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_large_state_is_read_seldom_but_also_at_the_end()
    {
        const int Commands = 50;
        var (made, reads) = (0, 0);
        var failure = await Assert.ThrowsAsync<SpecFailedException>(() => VirtualTime.RunAsync(Once, async () =>
        {
            await using var cluster = await SimulatedCluster.StartAsync(
                setup: PaxosSetup.Empty.WithMachine(Name, () => new Large(++made, () => reads++)));
            for (var left = Commands; left > 0; left--)
                await cluster["a"].StateMachine<int, int>(Name).ApplyAsync(left);
            await cluster.AllAppliedAsync();
        }));

        Assert.Contains("different states", failure.Message, StringComparison.Ordinal);
        Assert.InRange(reads, 3, Commands);
    }

    private static async Task UseAsync(string machine)
    {
        await using var cluster = await SimulatedCluster.StartAsync(3, "paxos.log.snapshot-every-slots = 3", SetupOf(machine));
        await ApplyAsync();
        await cluster.RestartAsync("b");
        await cluster.ReadyAsync();
        await ApplyAsync();
        await cluster.AllAppliedAsync();
        Assert.Contains(cluster.LogOf("b"), entry => $"{entry.Message}".Contains("hall goes on from the snap", StringComparison.Ordinal));
        Assert.All(cluster.Names, node => Assert.Empty(cluster[node].Status.Notices));

        async Task ApplyAsync()
        {
            for (var customer = 1; customer <= 10; customer++)
                await cluster["a"].StateMachine<int, int>(Name).ApplyAsync(customer);
        }
    }

    private static PaxosSetup SetupOf(string machine)
    {
        var made = 0;
        return PaxosSetup.Empty.WithMachine<int, int>(Name, () => machine.Contains("field") || machine.Contains("snapshots")
            ? new Counters(machine, Interlocked.Increment(ref made))
            : new Hall(machine, Interlocked.Increment(ref made)));
    }

    private sealed record Seats(ImmutableHashSet<string> Free, ImmutableDictionary<string, ImmutableHashSet<string>> Rows, int Sum)
    {
        // All replicas share this object.
        public static readonly Seats All = new(Names, Names.ToImmutableDictionary(row => row, _ => Names), Sum: 0);

        public IReadOnlyList<string> Order { get; init; } = [];

        [JsonIgnore]
        public int Cache { get; init; }

        private static ImmutableHashSet<string> Names => [.. Enumerable.Range(10, 21).Select(number => $"{number}")];
    }

    private sealed class Hall(string kind, int own)
        : StateMachine<Seats, int, int>(Seats.All, kind == "has a codec that loses data" ? new LossyCodec() : null)
    {
        public override int Apply(int command, in Context context)
        {
            var seat = kind.Contains("first seat of a set") ? State.Free.First()
                : kind.Contains("of a dictionary") ? State.Rows.Keys.First()
                : State.Free.Min(StringComparer.Ordinal)!;
            var added = kind == "stores its own number" ? own : command;
            State = State with { Free = State.Free.Remove(seat), Rows = State.Rows.Remove(seat), Sum = State.Sum + added, Cache = own };
            if (command == 1 && !kind.Contains("initial"))
                State = State with { Free = [.. State.Free], Rows = State.Rows.ToImmutableDictionary(row => row.Key, row => row.Value) };
            if (kind.StartsWith("lists", StringComparison.Ordinal))
                State = State with { Order = kind.Contains("of a set") ? State.Free.ToList() : new ArraySegment<string>([seat]) };
            return kind.StartsWith("answers", StringComparison.Ordinal) ? own
                : kind.StartsWith("gives", StringComparison.Ordinal) ? (seat[0] * 10) + seat[1]
                : 0;
        }
    }

    private sealed class LossyCodec : ICodec<Seats>
    {
        public ReadOnlyMemory<byte> Encode(Seats value) => JsonSerializer.SerializeToUtf8Bytes(value with { Sum = 0 });

        public Seats Decode(ReadOnlyMemory<byte> bytes) => JsonSerializer.Deserialize<Seats>(bytes.Span)!;
    }

    private sealed class Counters(string kind, int own) : StateMachine<int, int>
    {
        private readonly byte writer = (byte)own;
        private readonly int step = kind == "stores its own number in a field" ? own : 1;
        private readonly int lost = kind == "restores a field only in part" ? 1 : 0;
        private Dictionary<int, int> counts = [];

        public override int Apply(int command, in Context context)
        {
            counts[command] = counts.GetValueOrDefault(command) + step;
            return 0;
        }

        public override Action<Stream> Freeze()
        {
            var frozen = JsonSerializer.SerializeToUtf8Bytes(counts);
            return stream => stream.Write([writer, .. frozen]);
        }

        public override void Restore(Stream snapshot)
        {
            snapshot.ReadByte();
            var all = JsonSerializer.Deserialize<Dictionary<int, int>>(snapshot)!;
            counts = all.Reverse().Skip(lost).ToDictionary();
        }
    }

    private sealed class Large(int own, [NotState] Action onRead)
        : StateMachine<ImmutableArray<int>, int, int>([.. new int[30_000]]), IHashedMachine
    {
        public ulong StateHash
        {
            get
            {
                onRead();
                return 0;
            }
        }

        public override int Apply(int command, in Context context) => (State = State.SetItem(0, command == 1 ? own : 0)).Length;
    }
}
