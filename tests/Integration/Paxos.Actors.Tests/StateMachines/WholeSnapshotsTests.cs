using System.Collections.Immutable;
using System.Globalization;
using System.Numerics;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Paxos.Actors.Registers;
using Paxos.Actors.StateMachines;
using Paxos.Protocol.Log;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

/// <summary>A snapshot keeps each state that a command can make, and a restore neither drops nor invents a value.</summary>
public sealed class WholeSnapshotsTests
{
    private static readonly string[] Texts = ["Bob\uD83C", "\uDF89 \uD83C\uDF89", "\uDF89\uD83C", "\uFFFFD83C\uD83C\uFFFF", "\uFFFD", ""];

    [Fact]
    public void Half_a_surrogate_pair_is_kept_at_any_place()
    {
        foreach (var text in Texts)
        {
            Assert.Equal(text, Copy(text));
            Assert.Equal(text, Copy(new Box<string>(text)).Item);
            Assert.Equal(text, Copy(ImmutableHashSet.Create(text)).Single());
            Assert.Equal(text, Copy(new NumberOrText(text)).Value);
            Assert.Equal(text, string.Concat(Copy(text.ToImmutableList())));
            Assert.Equal(new(text, text), Copy(ImmutableDictionary<string, string>.Empty.Add(text, text)).Single());
        }
        Assert.Equal(new('\uD83C', '\uFFFF'), Copy(ImmutableDictionary<char, char?>.Empty.Add('\uD83C', '\uFFFF')).Single());
        Assert.Null(Copy<string?>(null));
    }

    [Theory]
    [InlineData(double.NaN)]
    [InlineData(double.PositiveInfinity)]
    [InlineData(double.NegativeInfinity)]
    [InlineData(-0.0)]
    [InlineData(double.Epsilon)]
    public void Each_floating_point_number_is_kept(double number)
    {
        var numbers = new Numbers(number, (float)number, (Half)number, Finite: 0.1);

        Assert.Equal(BitConverter.DoubleToInt64Bits(number), BitConverter.DoubleToInt64Bits(Copy(number)));
        Assert.Equal(numbers, Copy(numbers));
        Assert.Equal((Decimal128)number, Copy((Decimal128)number));
        Assert.Equal(number, Copy(new NumberOrText(number)).Value);
        Assert.Equal(new(number, number), Copy(ImmutableDictionary<double, double>.Empty.Add(number, number)).Single());
        Assert.Equal(numbers, Copy(numbers, new JsonCodec<Numbers>(new(JsonSerializerDefaults.Web))));
    }

    [Fact]
    public void An_array_that_was_never_initialized_is_kept()
    {
        var copy = Copy<ImmutableArray<ImmutableArray<byte>>>([default, [], [7]]);

        Assert.True(copy[0].IsDefault);
        Assert.True(Copy(new Box<ImmutableArray<int>>(default)).Item.IsDefault);
        Assert.Equal([[], [7]], copy.Skip(1).Select(item => item.ToArray()));
    }

    [Fact]
    public void A_state_beyond_plain_JSON_is_checked_too()
    {
        ImmutableArray<ImmutableHashSet<string>> state = [ImmutableHashSet.Create(StringComparer.OrdinalIgnoreCase, Texts[0])];

        Assert.Contains("comparer", Assert.Throws<ArgumentException>(() => Copy(state)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_state_may_be_deeper_than_plain_JSON()
    {
        var chain = Enumerable.Range(0, 990).Aggregate((Chain?)null, (next, number) => new(number, next));

        Assert.Equal(chain, Copy(chain));
    }

    [Fact]
    public void A_state_that_plain_JSON_holds_has_the_bytes_of_plain_JSON()
    {
        var state = ImmutableDictionary<string, Box<char>>.Empty.Add("\uD83C\uDF89 \uFFFF\uFFFD <é>\n", new('"'));

        Assert.Equal(JsonSerializer.SerializeToUtf8Bytes(state), Written(new Holder<ImmutableDictionary<string, Box<char>>>(state)));
        Assert.Equal("\uD83C\uDF89\uFFFF"u8.ToArray(), Written(new Holder<string>("\uD83C\uDF89\uFFFF")));
    }

    [Fact]
    public void An_added_parameter_without_a_default_is_refused()
    {
        AssertIsRefused<Priced>("""{"Sold":1}""");
        AssertIsRefused<PricedClass>("""{"Sold":1}""");
        AssertIsRefused<PricedStruct>("""{"Sold":1}""");
        AssertIsRefused<StructWithDefault>("""{"Sold":1}""");
        AssertIsRefused<ImmutableList<Priced>>("""[{"Sold":1,"Price":2},{"Sold":1}]""");
        AssertIsRefused<ImmutableArray<Priced>>("""~[{"Sold":1}]""");

        static void AssertIsRefused<T>(string json)
        {
            var refusal = Assert.Throws<FormatException>(() => Restored<T>(json)).Message;
            Assert.Contains("'Price'", refusal, StringComparison.Ordinal);
            Assert.Contains("Give that parameter a default", refusal, StringComparison.Ordinal);
        }
    }

    [Fact]
    public void A_parameter_with_a_default_or_an_omitted_property_may_be_missing()
    {
        var omitting = new JsonCodec<Box<string?>>(new() { DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull });

        Assert.Equal(new(1, null, 0, null, Price: 100), Restored<Optional>("""{"Sold":1}"""));
        Assert.Equal(new(1), Restored<StructWithZero>("""{"Sold":1}"""));
        Assert.Null(Copy(new Box<string?>(null), omitting).Item);
    }

    [Theory]
    [InlineData(13, false)]
    [InlineData(14, true)]
    public void Only_a_snapshot_under_rules_14_needs_the_parameters(ulong rules, bool isRefused)
    {
        using var snapshot = new MemoryStream();
        new MachineRig<int>(new Holder<Till>(new(1)), rules).Replica.Freeze().Write(snapshot);
        snapshot.Position = 0;
        var next = new Holder<Priced>(new(0, 100));

        var failure = Record.Exception(() => new MachineRig<int>(next, rules).Replica.Restore(snapshot));

        Assert.Equal((isRefused, isRefused ? new Priced(0, 100) : new(1, 0)), (failure is FormatException, next.State));
    }

    [Fact]
    public void An_unknown_property_is_dropped_only_if_it_is_null()
    {
        Assert.Equal(new(1), Restored<Till>("""{"Note":null,"Sold":1,"Other":null}"""));
        Assert.Equal(1, Restored<Box<StructWithZero>>("""{"Item":{"Sold":1,"Note":null}}""").Item.Sold);

        var refusal = Assert.Throws<FormatException>(() => Restored<Till[]>("""[{"Sold":1,"Note":null},{"Sold":1,"Note":0}]"""));

        Assert.Contains("lacks $[1].Note.", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public Task The_function_of_a_query_runs_in_the_invariant_culture() => VirtualTime.RunAsync(async () =>
    {
        var own = (CultureInfo)CultureInfo.InvariantCulture.Clone();
        own.NumberFormat.NumberDecimalSeparator = ",";
        CultureInfo.CurrentCulture = own;
        var setup = PaxosSetup.Empty.WithMachine("m", () => new Holder<double>(1.5));
        await using var cluster = await Simulated.StartAsync(nodes: 1, setup: setup);

        var seen = await cluster["a"].StateMachine<int, int>("m").QueryAsync((Holder<double> _) => CultureInfo.CurrentCulture);

        Assert.Same(CultureInfo.InvariantCulture, seen);
    });

    private static T Copy<T>(T state, ICodec<T>? codec = null)
    {
        var copy = new Holder<T>(default!, codec);
        copy.Restore(new MemoryStream(Written(new Holder<T>(state, codec))));
        return copy.State;
    }

    private static T Restored<T>(string json)
    {
        var machine = new Holder<T>(default!);
        machine.Restore(new MemoryStream(Encoding.UTF8.GetBytes(json)));
        return machine.State;
    }

    private static byte[] Written<T>(Holder<T> machine)
    {
        using var snapshot = new MemoryStream();
        machine.Freeze()(snapshot);
        return snapshot.ToArray();
    }

    private sealed record Box<T>(T Item);

    private union NumberOrText(double, string);

    private sealed record Numbers(
        [property: JsonNumberHandling(JsonNumberHandling.Strict)] double Wide, float? Narrow, Half Tiny, double Finite);

    private sealed record Chain(int Number, Chain? Next);

    private sealed record Till(int Sold);

    private sealed record Priced(int Sold, int Price);

    private sealed class PricedClass(int sold, int price)
    {
        public int Sold { get; } = sold;

        public int Price { get; } = price;
    }

    private readonly record struct PricedStruct(int Sold, int Price);

    private readonly record struct StructWithDefault(int Sold, int Price = 100);

    private readonly record struct StructWithZero(int Sold, int Price = 0, string? Name = null, DayOfWeek Day = default);

    private sealed record Optional(
        int Sold,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] int? Before,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] int Refunds,
        [property: JsonIgnore] string? Removed,
        int Price = 100);

    private sealed class Holder<T>(T initial, ICodec<T>? codec = null) : StateMachine<T, int, int>(initial, codec)
    {
        public override int Apply(int command, in Context context) => 0;
    }
}
