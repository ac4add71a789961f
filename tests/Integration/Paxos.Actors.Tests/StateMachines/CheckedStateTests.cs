using System.Collections.Immutable;
using System.Text.Json.Serialization;
using Paxos.Actors.Json;
using Paxos.Actors.StateMachines;
using Paxos.Protocol.Log;

namespace Paxos.Actors.Tests;

/// <summary>A machine with a typed state gets back the state that it has frozen, or an error.</summary>
public sealed class CheckedStateTests
{
    [Fact]
    public void A_state_that_JSON_would_change_is_refused_at_the_registration()
    {
        Assert.Contains(".Count, because it cannot set it", Refusal(ImmutableDictionary<string, PrivateSetter>.Empty));
        Assert.Contains(".lines, because it is not public", Refusal(ImmutableList<PrivateList>.Empty));
        Assert.Contains(".List, because it cannot set it", Refusal(ImmutableList<OnlyGetter>.Empty));
        Assert.Contains("tuple", Refusal(ImmutableList<(int, int)>.Empty));
        Assert.Contains("JsonElement", Refusal(ImmutableList<object>.Empty));
        Assert.Contains("stack", Refusal(ImmutableStack<int>.Empty));
        Assert.Contains("keys", Refusal(ImmutableDictionary<Level, int>.Empty));
        Assert.Contains("comparer", Refusal(ImmutableSortedSet.Create<string>(StringComparer.Ordinal)));

        static string Refusal<T>(T state) =>
            Assert.Throws<ArgumentException>(() => PaxosSetup.Empty.WithMachine("m", () => new Holder<T>(state))).Message;
    }

    [Fact]
    public void A_snapshot_has_the_state_of_its_moment()
    {
        AssertIsFrozen(new List<int> { 1 }, state => state[0] = 2, state => state[0]);
        AssertIsFrozen<byte[]>([1], state => state[0] = 2, state => state[0]);
        AssertIsFrozen<ImmutableList<int>[]>([[1]], state => state[0] = [2], state => state[0][0]);
        AssertIsFrozen<ImmutableList<Counter>>([new() { Count = 1 }], state => state[0].Count = 2, state => state[0].Count);
        AssertIsFrozen<Shape>(new Counter { Count = 1 }, state => ((Counter)state).Count = 2, state => ((Counter)state).Count);

        static void AssertIsFrozen<T>(T state, Action<T> change, Func<T, int> read)
        {
            var machine = new Holder<T>(state);
            var write = machine.Freeze();
            change(state);
            machine.Restore(Written(write));
            Assert.Equal(1, read(machine.State));
        }
    }

    [Fact]
    public void Records_in_immutable_collections_are_encoded_later() =>
        Assert.True(Immutability.Holds(typeof(ImmutableDictionary<Guid, ImmutableArray<Level>>)));

    [Fact]
    public void A_later_value_that_JSON_would_change_fails_its_snapshot()
    {
        var machine = new Holder<ImmutableHashSet<string>>([]);
        machine.Apply(ImmutableHashSet.Create<string>(StringComparer.OrdinalIgnoreCase), default);

        Assert.Contains("comparer", Assert.Throws<ArgumentException>(() => Written(machine.Freeze())).Message);
    }

    [Fact]
    public void A_property_is_discarded_only_on_purpose()
    {
        var write = new Holder<Level>(new(3, DateTimeOffset.UnixEpoch)).Freeze();
        var discarding = new Holder<Discarding>(new(0));

        Assert.Contains("$.Since", Assert.Throws<FormatException>(() => new Holder<Counter>(new()).Restore(Written(write))).Message);
        discarding.Restore(Written(write));
        Assert.Equal(3, discarding.State.Count);
    }

    [Fact]
    public void A_computed_property_is_in_no_snapshot() =>
        Assert.Equal("""{"Count":3}"""u8.ToArray(), Written(new Holder<Computing>(new(3)).Freeze()).ToArray());

    private static MemoryStream Written(Action<Stream> write)
    {
        var snapshot = new MemoryStream();
        write(snapshot);
        snapshot.Position = 0;
        return snapshot;
    }

    public sealed record Level(int Count, DateTimeOffset? Since);

    public sealed record Discarding(int Count, [property: JsonIgnore] DateTimeOffset? Since = null);

    [JsonDerivedType(typeof(Counter), "counter")]
    public abstract record Shape;

    public sealed record Counter : Shape
    {
        public int Count { get; set; }
    }

    public sealed class Computing(int count)
    {
        public int Count { get; } = count;

        public int Twice => 2 * Count;
    }

    public sealed class OnlyGetter
    {
        public PrivateList List { get; } = new("");
    }

    public sealed class PrivateSetter
    {
        public int Count { get; private set; }
    }

    public sealed record PrivateList(string Owner)
    {
        private readonly List<string> lines = [];

        public void Add(string line) => lines.Add(line);
    }

    private sealed class Holder<T>(T initial) : StateMachine<T, T, int>(initial)
    {
        public override int Apply(T command, in Context context)
        {
            State = command;
            return 0;
        }
    }
}
