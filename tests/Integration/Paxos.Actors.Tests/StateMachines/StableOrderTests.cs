using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Serialization;
using Paxos.Actors.Registers;
using Paxos.Actors.StateMachines;
using Paxos.Protocol.Log;

namespace Paxos.Actors.Tests;

/// <summary>The immutable hash collections of strings in an initial or restored state have one order in all processes.</summary>
public sealed class StableOrderTests
{
    private static readonly ImmutableHashSet<string> Set = ["a", "b", "c", "d", "e", "f"];

    private static readonly ImmutableDictionary<string, int> Counts = Set.ToImmutableDictionary(key => key, _ => 1);

    private static readonly Dictionary<string, Action> Places = new()
    {
        ["a set"] = () => AssertStable(Set, state => state),
        ["a dictionary"] = () => AssertStable(Counts, state => state.Keys),
        ["an ordinal dictionary"] = () => AssertStable(Counts.WithComparers(StringComparer.Ordinal), state => state.Keys),
        ["an interface"] = () => AssertStable<IImmutableDictionary<string, int>>(Counts, state => state.Keys),
        ["a record"] = () => AssertStable(Boxed(Boxed(Set)), state => state.Item.Item),
        ["a struct"] = () => AssertStable(new Packed(Set), state => state.Item),
        ["a union"] = () => AssertStable(new NumberOrSet(Set), state => (ImmutableHashSet<string>)state.Value!),
        ["a mutable class"] = () => AssertStable(new Mutable { Item = Set }, state => state.Item),
        ["an immutable list"] = () => AssertStable(ImmutableList.Create(Set), state => state[0]),
        ["an immutable array"] = () => AssertStable(ImmutableArray.Create(Set), state => state[0]),
        ["a list"] = () => AssertStable(new List<ImmutableHashSet<string>> { Set }, state => state[0]),
        ["a collection expression"] = () => AssertStable<IReadOnlyList<ImmutableHashSet<string>>>([Set], state => state[0]),
        ["a longer one"] = () => AssertStable<IReadOnlyList<ImmutableHashSet<string>>>([[], Set], state => state[1]),
        ["a read-only view"] = () => AssertStable<IReadOnlyList<Packed>>(new[] { new Packed(Set) }.AsReadOnly(), state => state[0].Item),
        ["a queue"] = () => AssertStable(ImmutableQueue.Create(Set), state => state.Peek()),
        ["a value"] = () => AssertStable(ImmutableSortedDictionary<int, ImmutableHashSet<string>>.Empty.Add(1, Set), state => state[1]),
        ["a property with its own number handling"] = () => AssertStable(new Quoted(Counts), state => state.Item.Keys),
        ["a state with a codec"] = () => AssertStable(Set, state => state, new Lines()),
    };

    public static TheoryData<string> AllPlaces => [.. Places.Keys];

    [Theory]
    [InlineData("", 0x38D394C2)]
    [InlineData("job-1", -1086797292)]
    [InlineData("é€", 134449819)]
    public void The_hashes_never_change(string key, int hash) => Assert.Equal(hash, HashOrder.Stable.GetHashCode(key));

    [Theory]
    [MemberData(nameof(AllPlaces))]
    public void The_initial_and_the_restored_state_have_the_stable_order(string place) => Places[place]();

    [Fact]
    public void A_restore_keeps_the_order_of_keys_whose_hashes_collide()
    {
        Dictionary<int, string> seen = [];
        var second = Enumerable.Range(0, int.MaxValue).Select(number => $"job-{number}")
            .First(key => !seen.TryAdd(HashOrder.Stable.GetHashCode(key), key));
        var first = seen[HashOrder.Stable.GetHashCode(second)];

        foreach (var keys in (string[][])[[first, second], [second, first]])
        {
            var dictionary = new Holder<Box<ImmutableDictionary<string, Box<ImmutableHashSet<string>>>>>(new([]));
            var set = new Holder<ImmutableHashSet<string>>([]);
            foreach (var key in keys)
            {
                dictionary.Change(state => new(state.Item.Add(key, new([]))));
                set.Change(state => state.Add(key));
            }

            Assert.Equal([keys, keys], [dictionary.State.Item.Keys.ToArray(), set.State.ToArray()]);
            Assert.Equal([keys, keys], [dictionary.Restored().Item.Keys.ToArray(), set.Restored().ToArray()]);
        }
    }

    [Fact]
    public void Other_collections_and_comparers_stay_as_they_are()
    {
        var (numbers, plain) = (ImmutableHashSet.Create(1), new HashSet<string> { "a" });
        var caseless = Set.WithComparer(StringComparer.OrdinalIgnoreCase);

        var (sameNumbers, samePlain, sameCaseless) = HashOrder.Stable.Reorder((numbers, plain, caseless));

        Assert.Same(numbers, sameNumbers);
        Assert.Same(plain, samePlain);
        Assert.Same(caseless, sameCaseless);
        Assert.Same(EqualityComparer<string>.Default, plain.Comparer);
    }

    private static Box<T> Boxed<T>(T item) => new(item);

    private static void AssertStable<T>(T initial, Func<T, IEnumerable<string>> keysOf, ICodec<T>? codec = null)
    {
        var expected = Set.OrderBy(HashOrder.Stable.GetHashCode).ToList();
        var machine = new Holder<T>(initial, codec);

        Assert.Equal(expected, keysOf(machine.State).ToList());
        Assert.Equal(expected, keysOf(machine.Restored()).ToList());
        Assert.Same(EqualityComparer<string>.Default, Set.KeyComparer);
    }

    private sealed record Box<T>(T Item);

    private readonly record struct Packed(ImmutableHashSet<string> Item);

    private union NumberOrSet(int, ImmutableHashSet<string>);

    private sealed record Quoted(
        [property: JsonNumberHandling(JsonNumberHandling.WriteAsString | JsonNumberHandling.AllowReadingFromString)]
        ImmutableDictionary<string, int> Item);

    private sealed class Mutable
    {
        public required ImmutableHashSet<string> Item { get; set; }
    }

    private sealed class Lines : ICodec<ImmutableHashSet<string>>
    {
        public ReadOnlyMemory<byte> Encode(ImmutableHashSet<string> value) => JsonSerializer.SerializeToUtf8Bytes(value);

        public ImmutableHashSet<string> Decode(ReadOnlyMemory<byte> bytes) =>
            JsonSerializer.Deserialize<ImmutableHashSet<string>>(bytes.Span)!;
    }

    [NoUndo]
    private sealed class Holder<T>(T initial, ICodec<T>? codec = null) : StateMachine<T, int, int>(initial, codec)
    {
        public override int Apply(int command, in Context context) => command;

        public void Change(Func<T, T> change) => State = change(State);

        public T Restored()
        {
            using var snapshot = new MemoryStream();
            Freeze()(snapshot);
            snapshot.Position = 0;
            Restore(snapshot);
            return State;
        }
    }
}
