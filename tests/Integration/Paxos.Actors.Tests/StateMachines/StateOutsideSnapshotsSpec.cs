using System.Collections.Concurrent;
using System.Collections.Frozen;
using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Serialization;
using Akka.Event;
using Paxos.Actors.Exceptions;
using Paxos.Actors.StateMachines;
using Paxos.Protocol.Log;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

/// <summary>A machine is refused if its commands change a member that no snapshot has.</summary>
public sealed class StateOutsideSnapshotsSpec
{
    private static readonly List<int> Shared = [];

    public static TheoryData<string> Losing => [.. LosingMachines.Keys];

    public static TheoryData<string> Legal => [.. LegalMachines.Keys];

    private static Dictionary<string, Func<Machine>> LosingMachines => new()
    {
        ["paid"] = () => new WithSet(),
        ["Total"] = () => new WithProperty(),
        ["count"] = () => new WithCapture(0),
        ["seen"] = () => new WithList([]),
        ["inherited"] = () => new Derived<int>(),
        ["Everywhere"] = () => new WithStatic(),
        ["buckets"] = () => new WithArray(),
        ["meter"] = () => new WithHelper(),
        ["sessions"] = () => new WithSessions(),
        ["forgotten"] = () => new WithWrappedSnapshots(),
        ["versions"] = () => new Versioned(),
        ["calls"] = () => new WithReference(),
        ["totals"] = () => new WithTuple(),
        ["queued"] = () => new WithIterator(),
        ["dice"] = () => new WithRandom(),
        ["Aliased"] = () => new WithAlias(),
        ["hash"] = () => new WithLostHash(),
        ["behind"] = () => new WithInterface(new HashSet<int>()),
    };

    private static Dictionary<string, Func<Machine>> LegalMachines => new()
    {
        ["settings, a version, a logger and services"] = () => new Configured(new Meter(), NoLogger.Instance) { Limit = 1 },
        ["a list that the app shares"] = () => new WithSharedList(Shared),
        ["a cached hash and an ignored cache"] = () => new Caching(),
        ["its own snapshots"] = () => new WithOwnSnapshots(),
        ["tables with the types of collections that commands change"] = () => new WithTables(),
    };

    [Theory]
    [MemberData(nameof(Losing))]
    public void A_member_that_commands_change_is_named_with_its_remedy(string member)
    {
        var refusal = Assert.Throws<ArgumentException>(() => PaxosSetup.Empty.WithMachine("m", LosingMachines[member]));

        Assert.Contains($"loses '{member}'. Move it into State", refusal.Message, StringComparison.Ordinal);
    }

    [Theory]
    [MemberData(nameof(Legal))]
    public void A_machine_that_loses_nothing_is_accepted(string kind) =>
        Assert.Single(PaxosSetup.Empty.WithMachine("m", LegalMachines[kind]).Machines);

    [Fact]
    public Task A_node_refuses_a_machine_whose_registration_hides_its_state() => VirtualTime.RunAsync(async () =>
    {
        var setup = PaxosSetup.Empty.WithMachine<int, int>("m", () => new WithSet());

        var refusal = await Assert.ThrowsAsync<PaxosConfigurationException>(() => Simulated.StartAsync(nodes: 1, setup: setup));

        Assert.Contains("'paid'", refusal.Message, StringComparison.Ordinal);
    });

    [Fact]
    public Task The_upgrade_step_keeps_the_data_of_a_member() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(nodes: 3, setup: PaxosSetup.Empty.WithMachine("old", () => new Caching()));
        var old = cluster["a"].StateMachine<int, int>("old");
        await old.ApplyAsync(3);
        var data = await old.QueryAsync((Caching machine) => machine.Squares.Values.ToArray());

        await DeployAsync();
        await cluster["a"].StateMachine<int[], int>("moved").ApplyAsync(data);
        await DeployAsync();

        Assert.Equal(9, await cluster["b"].StateMachine<int[], int>("moved").ApplyAsync([]));

        async Task DeployAsync()
        {
            foreach (var node in cluster.Names.ToList())
                await cluster.DeployAsync(node, PaxosSetup.Empty.WithMachine("moved", () => new Moved()));
            await cluster.ReadyAsync();
        }
    });

    [NoUndo]
    private sealed class Moved() : StateMachine<int[], int[], int>([])
    {
        public override int Apply(int[] command, in Context context) => (State = [.. State, .. command]).Sum();
    }

    [NoUndo]
    private abstract class Machine() : StateMachine<int, int, int>(0)
    {
        public override int Apply(int command, in Context context) => Run(command);

        protected virtual int Run(int command) => State += command;
    }

    private sealed class Meter
    {
        public int Count { get; set; }
    }

    private sealed class WithSet : Machine
    {
        private readonly HashSet<int> paid = [];

        protected override int Run(int command) => paid.Add(command) ? ++State : State;
    }

    private sealed class WithProperty : Machine
    {
        public int Total { get; private set; }

        protected override int Run(int command) => Enumerable.Range(0, command).Sum(each => Total += each);
    }

    private sealed class WithCapture(int count) : Machine
    {
        protected override int Run(int command) => count++;
    }

    private sealed class WithList(List<int> seen) : Machine
    {
        protected override int Run(int command)
        {
            seen.Add(command);
            return 0;
        }
    }

    private sealed class WithSharedList([NotState] List<int> seen) : Machine
    {
        protected override int Run(int command)
        {
            seen.Add(command);
            return 0;
        }
    }

    private abstract class Base<T> : Machine
        where T : notnull
    {
        private readonly Dictionary<T, int> inherited = [];

        protected int Remember(T key) => inherited[key] = 1;
    }

    private sealed class Derived<T> : Base<T>
        where T : struct
    {
        protected override int Run(int command) => Remember(default);
    }

    private sealed class WithStatic : Machine
    {
        private static readonly ConcurrentDictionary<int, int> Everywhere = [];

        protected override int Run(int command) => Everywhere.GetOrAdd(command, State);
    }

    private sealed class WithArray : Machine
    {
        private readonly int[] buckets = new int[4];

        protected override int Run(int command) => buckets[command]++;
    }

    private sealed class WithHelper : Machine
    {
        private readonly Meter meter = new();

        protected override int Run(int command) => meter.Count++;
    }

    private sealed class WithSessions : Machine
    {
        private readonly Queue<ulong> sessions = [];

        public override void OnSessionClosed(ulong session, in Context context) => sessions.Enqueue(session);
    }

    private sealed class WithWrappedSnapshots : Machine
    {
        private int forgotten;
        private int twice;

        public override void Restore(Stream snapshot)
        {
            base.Restore(snapshot);
            twice = 2 * State;
        }

        protected override int Run(int command) => forgotten++ + (twice += 2 * command);
    }

    private sealed class Versioned : Machine
    {
        private int versions;

        protected override int Run(int command) => versions++;
    }

    private sealed class WithReference : Machine
    {
        private int calls;

        protected override int Run(int command) => Interlocked.Add(ref calls, command);
    }

    private sealed class WithTuple : Machine
    {
        private (int Count, int Sum) totals = (0, 0);

        protected override int Run(int command) => totals.Sum += command;
    }

    private sealed class WithIterator : Machine
    {
        private readonly Queue<int> queued = [];

        protected override int Run(int command) => Enqueue(command).Sum();

        private IEnumerable<int> Enqueue(int command)
        {
            queued.Enqueue(command);
            yield return queued.Count;
        }
    }

    private sealed class WithRandom : Machine
    {
        private readonly Random dice = new(1);

        protected override int Run(int command) => State += dice.Next(6);
    }

    private sealed class WithAlias : Machine
    {
        private List<int> Aliased { get; } = [];

        protected override int Run(int command)
        {
            var list = Aliased;
            list.Add(Aliased.Count);
            return list.Count;
        }
    }

    private sealed class WithLostHash : Machine, IHashedMachine
    {
        private ulong hash;

        public ulong StateHash => hash;

        protected override int Run(int command) => (int)(hash += (ulong)command);
    }

    private sealed class WithInterface(ISet<int> behind) : Machine
    {
        protected override int Run(int command) => behind.Add(command) ? 1 : 0;
    }

    private sealed class WithTables : Machine
    {
        [NotState]
        private static readonly int[] Steps = [1, 2];

        [NotState]
        private readonly Dictionary<int, int> prices = new() { [1] = 2 };

        public int? Limit { get; set; }

        [NotState]
        private List<int> Allowed { get; } = [1];

        protected override int Run(int command)
        {
            var bill = new Dictionary<int, int> { [command] = prices[Math.Abs(command) + 1] };
            var lines = new List<int> { Steps[command].CompareTo(Limit ?? 0), Steps.Length };
            return State += Allowed.Contains(command) && Steps.Contains(command) ? bill.Count + lines.Count : Allowed.Sum();
        }
    }

    private sealed class Configured([NotState] Meter meter, ILoggingAdapter log) : Machine, IVersionedMachine<int>
    {
        private static readonly ImmutableArray<int> Steps = [1, 2];
        private readonly FrozenDictionary<int, int> prices = new Dictionary<int, int> { [1] = 2 }.ToFrozenDictionary();
        private readonly ILoggingAdapter logger = log;
        private bool isStrict;

        public int Limit { get; set; }

        public int NewestVersion => 1;

        public int VersionOf(int command) => 0;

        public void UseVersion(int version) => isStrict = version >= 1;

        protected override int Run(int command)
        {
            meter.Count++;
            logger.Info("Got {0}", command);
            return State += isStrict ? Math.Min(Limit, prices[command]) : Steps[command];
        }
    }

    private sealed class Caching : Machine, IHashedMachine
    {
        private ulong? sum;

        [JsonIgnore]
        public Dictionary<int, int> Squares { get; } = [];

        public ulong StateHash => sum ??= (ulong)State;

        protected override int Run(int command)
        {
            sum = null;
            return Squares[command] = command * command;
        }
    }

    private sealed class WithOwnSnapshots : Machine
    {
        private HashSet<int> paid = [];

        public override Action<Stream> Freeze()
        {
            int[] frozen = [.. paid];
            return snapshot => JsonSerializer.Serialize(snapshot, frozen);
        }

        public override void Restore(Stream snapshot) => paid = JsonSerializer.Deserialize<HashSet<int>>(snapshot)!;

        protected override int Run(int command) => paid.Add(command) ? 1 : 0;
    }
}
