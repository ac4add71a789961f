using System.Collections.Immutable;
using System.Text.Json.Serialization;
using Paxos.Actors.Registers;
using Paxos.Actors.StateMachines;
using Paxos.Protocol;
using Paxos.Protocol.Log;

namespace Paxos.Actors.Tests;

/// <summary>From rules 13 on, a call of a machine that throws leaves no trace. Earlier entries replay with their changes.</summary>
public sealed class FailedCallsTests
{
    private static readonly Command Failing = new Command.Keyed("k", Value.FromUtf8("1"));

    private static readonly Dictionary<string, Command[]> Calls = new()
    {
        ["Apply"] = [Failing],
        ["OnSessionOpened"] = [new Command.Open(1, TimeoutMs: 1000)],
        ["OnSessionClosed"] = [new Command.Open(1), new Command.Close(2)],
        ["OnTime"] = [],
    };

    public static TheoryData<string> Callbacks => [.. Calls.Keys];

    [Theory]
    [MemberData(nameof(Callbacks))]
    public void A_call_that_throws_changes_nothing_and_notifies_nobody(string callback)
    {
        var machine = new Thrower<int>(0, state => state + 1) { Due = callback == "OnTime" ? 0 : ulong.MaxValue };

        var (replica, notified) = Run(machine, rules: 13, Calls[callback]);

        Assert.Equal(callback, replica.Failures.Last().Cause.Message);
        Assert.Equal((0, 0L, 0), (machine.State, machine.Size, notified));
        // Otherwise the leader would propose one entry after another for a timer that always throws.
        Assert.NotEqual(0UL, replica.DueMs);
    }

    [Theory]
    [MemberData(nameof(Callbacks))]
    public void A_call_under_rules_12_keeps_its_changes(string callback)
    {
        var machine = new Thrower<int>(0, state => state + 1) { Due = callback == "OnTime" ? 0 : ulong.MaxValue };

        var (replica, notified) = Run(machine, rules: 12, Calls[callback]);

        var failures = replica.Failures.Count;
        Assert.Equal(callback, replica.Failures.Last().Cause.Message);
        Assert.Equal((failures, (long)failures, failures), (machine.State, machine.Size, notified));
    }

    [Fact]
    public void Releases_with_other_types_in_their_state_agree()
    {
        ulong[] digests = [DigestWith(0), DigestWith<int[]>([]), DigestWith<List<int>>([]), DigestWith<IReadOnlyList<int>>([])];

        Assert.Single(digests.Distinct());

        static ulong DigestWith<T>(T extra)
        {
            var machine = new Thrower<Books<T>>(new(0, extra), state => state with { Count = 1 });
            var (replica, notified) = Run(machine, rules: 13, Failing);
            Assert.Equal((1, 0, 0L, 0), (replica.Failures.Count, machine.State.Count, machine.Size, notified));
            return replica.Digest;
        }
    }

    [Fact]
    public void A_call_that_throws_before_it_replaces_an_immutable_state_notifies_nobody()
    {
        AssertIsSilent<IReadOnlyList<int>>([]);
        AssertIsSilent<IImmutableList<string>>([]);
        AssertIsSilent(new Books<ImmutableDictionary<Guid, DateTimeOffset>>(0, []));

        static void AssertIsSilent<T>(T state)
        {
            var machine = new Thrower<T>(state, same => same);
            var (replica, notified) = Run(machine, rules: 13, Failing);
            Assert.Equal((1, 0L, 0), (replica.Failures.Count, machine.Size, notified));
        }
    }

    [Fact]
    public void A_change_in_place_stays_with_its_notification_outside_the_digest()
    {
        var machine = new Thrower<int[]>([0], state =>
        {
            state[0]++;
            return state;
        });

        var (replica, notified) = Run(machine, rules: 13, Failing);

        Assert.Equal((1, 1L, 1), (machine.State[0], machine.Size, notified));
        Assert.Equal(Run(new Thrower<int>(0, same => same), rules: 13, Failing).Replica.Digest, replica.Digest);
    }

    [Fact]
    public void A_state_stays_in_step_with_a_mutable_index_that_Restore_builds()
    {
        var machine = new Indexed();

        var (replica, _) = Run(machine, rules: 13, Failing);

        Assert.Single(replica.Failures);
        Assert.Equal([1], machine.State);
        Assert.Equal([1], machine.Index);
    }

    [Fact]
    public void A_cache_that_Restore_clears_does_not_keep_a_change()
    {
        var machine = new Caching();

        var (replica, _) = Run(machine, rules: 13, Failing);

        Assert.Equal((1, 0), (replica.Failures.Count, machine.State));
    }

    private static (Replica Replica, int Notified) Run(StateMachine<int, int> machine, ulong rules, params Command[] commands)
    {
        var adapter = new MachineAdapter<int, int>(machine, Codecs.For<int>(), Codecs.For<int>());
        var replica = new Replica(adapter, LogSettings.Default, new HistoryLimits(100, 10_000));
        // The first batch begins under earlier rules, so no timer may be due in it.
        var timer = machine as Thrower<int>;
        var due = timer?.Due ?? 0;
        timer?.Due = ulong.MaxValue;
        Apply([new Command.UseRules(rules)]);
        timer?.Due = due;
        return (replica, Apply(commands));

        int Apply(Command[] batch)
        {
            var effects = new Effects();
            var encoded = batch.Select(command => command.Encode()).ToImmutableArray();
            var entry = Entry.Of(new Batch(new Ballot(1, new NodeId("a")), 1, 0, encoded));
            replica.Apply(replica.AppliedSlot + 1, entry, effects);
            return effects.OfType<Notified>().Count();
        }
    }

    private sealed record Books<T>(int Count, T Extra);

    private sealed class Thrower<T>(T initial, Func<T, T> change) : StateMachine<T, int, int>(initial)
    {
        public long Size { get; private set; }

        public ulong Due { get; set; } = ulong.MaxValue;

        public override ulong DueMs => Due;

        public override int Apply(int command, in Context context) => throw Fail(nameof(Apply));

        public override void OnTime(in Context context) => throw Fail(nameof(OnTime));

        public override void OnSessionOpened(ulong session, TimeSpan timeout, in Context context) => throw Fail(nameof(OnSessionOpened));

        public override void OnSessionClosed(ulong session, in Context context) => throw Fail(nameof(OnSessionClosed));

        private InvalidOperationException Fail(string callback)
        {
            State = change(State);
            Size++;
            Notify("topic", 1);
            return new InvalidOperationException(callback);
        }
    }

    private sealed class Caching() : StateMachine<int, int, int>(0)
    {
        [JsonIgnore]
        private readonly Dictionary<int, int> squares = [];

        public override int Apply(int command, in Context context)
        {
            State += squares[command] = command * command;
            throw new InvalidOperationException();
        }

        public override void Restore(Stream snapshot)
        {
            base.Restore(snapshot);
            squares.Clear();
        }
    }

    private sealed class Indexed() : StateMachine<ImmutableList<int>, int, int>([])
    {
        public HashSet<int> Index { get; } = [];

        public override int Apply(int command, in Context context)
        {
            State = State.Add(command);
            Index.Add(command);
            throw new InvalidOperationException();
        }

        public override void Restore(Stream snapshot)
        {
            base.Restore(snapshot);
            Index.UnionWith(State);
        }
    }
}
