using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Serialization;
using Paxos.Actors.Registers;
using Paxos.Actors.StateMachines;
using Paxos.Protocol.Log;

namespace Paxos.Actors.Tests;

#pragma warning disable CA1051, CA1852, CA1822 // These types are written as apps write them.
public sealed class JsonCodecTests
{
    [Fact]
    public void A_value_that_would_lose_a_part_is_refused_with_the_member_and_the_remedy()
    {
        Refused(("tea", 5), "Item1", "Use a record");
        Refused(new Fields { Count = 5 }, "Fields.Count", "[JsonInclude]");
        Refused(Hidden.Of(5), "Hidden.Count", "cannot set it");
        Refused<Shape>(new Circle(5), "is a Circle", "[JsonDerivedType");
        Refused(new Holder<List<Fields>>([new(), new() { Count = 5 }]), "Holder.Value[1].Count");
        Refused(new Dictionary<string, Fields> { ["a"] = new() { Count = 5 } }, "Count");
        Refused(new Holder<object>(("tea", 5)), "Item1");
        Refused(new Basket { Items = { 1 } }, "Basket.Items");
        Refused(new Counter().Add(), "Counter.Count");
        Refused(new Player { Position = new(1, 2, 3) }, "Player.Position");
        Refused(new Cart { Owner = "ann" }, "Cart.Owner");
        Refused(new Stack<int>([1, 2]), "changes");
        Refused(new Holder<string>("\ud800"), "Holder.Value");
        Refused(new System.Numerics.BigInteger(5), "BigInteger");
        Refused<IComparable>(5, "IComparable");
    }

    [Fact]
    public void Ordinary_values_keep_their_bytes()
    {
        Kept(new Holder<int?>(null));
        Kept(new Holder<ImmutableDictionary<string, ImmutableHashSet<string>>>(ImmutableDictionary<string, ImmutableHashSet<string>>.Empty.Add("a", ["x", "y"])));
        Kept(new Holder<IReadOnlyList<Holder<decimal>>>([new(1.50m)]));
        Kept(new Holder<(DateTimeOffset, Guid)?>(null));
        Kept(new { At = DateTime.Now, Id = Guid.NewGuid(), Where = new Uri("http://a/b"), Bytes = new byte[] { 1 }, Day = DayOfWeek.Friday });
        Kept(new Dictionary<string, object?> { ["n"] = 1, ["s"] = "x", ["o"] = new { A = 1 }, ["none"] = null });
        Kept(new KeyValuePair<string, int>("a", 1));
        Kept(new Cached { Number = 2, Skipped = 3 });
        Kept<Order>(new Order.Buy(5));
        Kept(Enumerable.Range(0, 3).Select(number => number * 2));
        Assert.Equal(("tea", 5), Trip(new JsonCodec<(string, int)>(new JsonSerializerOptions { IncludeFields = true }), ("tea", 5)));
        Assert.Equal((null, 0), Codecs.For<(string?, int)>().Decode("{}"u8.ToArray()));
    }

    [Fact]
    public void The_type_of_results_is_checked_when_the_machine_is_registered()
    {
        Assert.Contains("Item1", Assert.Throws<ArgumentException>(Register<(string, int)>).Message, StringComparison.Ordinal);
        Assert.Contains("Holder.Value[…].Count", Assert.Throws<ArgumentException>(Register<Holder<Fields[]>>).Message, StringComparison.Ordinal);
        Assert.Contains("Hidden.Count", Assert.Throws<ArgumentException>(Register<Hidden>).Message, StringComparison.Ordinal);
        Assert.Contains("Circle", Assert.Throws<ArgumentException>(Register<Shape>).Message, StringComparison.Ordinal);
        Assert.Contains("Basket.Items", Assert.Throws<ArgumentException>(Register<Basket>).Message, StringComparison.Ordinal);
        Assert.Contains("Counter.Count", Assert.Throws<ArgumentException>(Register<Counter>).Message, StringComparison.Ordinal);
        Assert.Throws<ArgumentException>(Register<System.Numerics.BigInteger>);
        Register<Order>();
        Assert.Contains("Cached.text", Assert.Throws<ArgumentException>(Register<Cached>).Message, StringComparison.Ordinal);
        Register<KeyValuePair<string, int>?>();
        Register<Holder<Dictionary<string, long?>>>();
    }

    private static void Register<T>() => PaxosSetup.Empty.WithMachine("m", () => new Machine<T>());

    private static T Trip<T>(JsonCodec<T> codec, T value) => codec.Decode(codec.Encode(value));

    private static void Kept<T>(T value) => Assert.Equal(JsonSerializer.SerializeToUtf8Bytes(value), Codecs.For<T>().Encode(value).ToArray());

    private static void Refused<T>(T value, params string[] says)
    {
        var message = Assert.Throws<ArgumentException>(() => Codecs.For<T>().Encode(value)).Message;
        Assert.All(says, words => Assert.Contains(words, message, StringComparison.Ordinal));
    }

    private sealed record Holder<T>(T Value);

    private record Shape;

    private sealed record Circle(int Radius) : Shape;

    [JsonDerivedType(typeof(Buy), "buy")]
    private abstract record Order
    {
        public sealed record Buy(int Count) : Order;
    }

    private sealed class Fields
    {
        public int Count;
    }

    private sealed class Player
    {
        public System.Numerics.Vector3 Position;
    }

    private sealed class Hidden
    {
        public int Count { get; private set; }

        public static Hidden Of(int count) => new() { Count = count };
    }

    private sealed class Basket
    {
        public List<int> Items { get; } = [];
    }

    private sealed class Cart : List<int>
    {
        public string? Owner { get; set; }
    }

    private sealed class Counter
    {
        private int count;

        public int Count => count;

        public Counter Add()
        {
            count++;
            return this;
        }
    }

    private sealed class Cached
    {
        private string? text;

        public int Number { get; set; }

        public string Kind { get; } = "cached";

        public string Text => text ??= $"{Number}";

        [JsonIgnore]
        public int Skipped { get; set; }
    }

    private sealed class Machine<T> : StateMachine<int, T>
    {
        public override T Apply(int command, in Context context) => default!;

        public override Action<Stream> Freeze() => _ => { };

        public override void Restore(Stream snapshot) { }
    }
}
