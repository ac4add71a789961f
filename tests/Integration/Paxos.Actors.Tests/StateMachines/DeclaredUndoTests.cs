using System.Collections.Frozen;
using System.Collections.Immutable;
using System.ComponentModel;
using System.Numerics;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Akka.Event;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Paxos.Actors.Json;
using Paxos.Actors.StateMachines;
using Paxos.Protocol.Log;

namespace Paxos.Actors.Tests;

/// <summary>From rules 14 on, a machine has immutable types and gets an exact undo, or declares that it gets none.</summary>
public sealed class DeclaredUndoTests
{
    [Theory]
    [InlineData(typeof(ImmutableDictionary<Guid, ImmutableArray<DateTimeOffset?>>))]
    [InlineData(typeof(FrozenDictionary<string, (int, BigInteger, Uri)>))]
    [InlineData(typeof(IReadOnlyDictionary<string, IReadOnlyList<JsonElement>>))]
    [InlineData(typeof(ReadOnlyMemory<byte>))]
    [InlineData(typeof(Box<Point>))]
    [InlineData(typeof(Chain))]
    [InlineData(typeof(Either<int, Chain>))]
    [InlineData(typeof(IFixedShape))]
    [InlineData(typeof(Maybe<string>))]
    [InlineData(typeof(WithCache))]
    [InlineData(typeof(Box<Bits>))]
    public void An_immutable_type_has_no_mutable_part(Type type) => Assert.Empty(Immutability.MutableParts(type, "x"));

    [Theory]
    [InlineData(typeof(Dictionary<string, int>), "x has the type Dictionary")]
    [InlineData(typeof(byte[]), "x has the type Byte[]")]
    [InlineData(typeof(object), "x has the type Object")]
    [InlineData(typeof(Memory<byte>), "x has the type Memory")]
    [InlineData(typeof(ArraySegment<int>), "x has the type ArraySegment")]
    [InlineData(typeof(ImmutableList<int>.Builder), "x has the type Builder")]
    [InlineData(typeof(Func<int>), "x has the type Func")]
    [InlineData(typeof(Lazy<int>), "x has the type Lazy")]
    [InlineData(typeof(IService), "x has the type IService")]
    [InlineData(typeof(Unimplemented), "x has the type Unimplemented")]
    [InlineData(typeof(Bag), "x has the type List")]
    [InlineData(typeof(IReadOnlyList<StringBuilder>), "x[…] has the type StringBuilder")]
    [InlineData(typeof(Box<(int, JsonNode)>), "x.Item[…] has the type JsonNode")]
    [InlineData(typeof(Either<int, List<int>>), "x.Value has the type List")]
    [InlineData(typeof(Maybe<List<int>>), "x.Value has the type List")]
    [InlineData(typeof(Capturing), "x.count can be assigned")]
    [InlineData(typeof(Parent), "x.Note can be assigned")]
    [InlineData(typeof(IMovingShape), "x.X can be assigned")]
    public void A_mutable_part_is_named(Type type, string expected)
    {
        var (path, reason) = Immutability.MutableParts(type, "x")[0];

        Assert.Equal(expected, $"{path} {reason}");
    }

    [Theory]
    [InlineData(typeof(IReadOnlyList<int>))]
    [InlineData(typeof(ReadOnlyMemory<byte>))]
    [InlineData(typeof(WithCache))]
    public void A_view_or_a_cache_is_not_shared_between_threads(Type type) => Assert.False(Immutability.Holds(type));

    [Fact]
    public void A_mutable_state_needs_the_declaration()
    {
        var refusal = Refusal(() => new Listing());

        Assert.Contains("'State' has the type List", refusal, StringComparison.Ordinal);
        Assert.Contains("[NoUndo] on Listing", refusal, StringComparison.Ordinal);
        Assert.Single(PaxosSetup.Empty.WithMachine("m", () => new DeclaredListing()).Machines);
    }

    [Fact]
    public void Each_unmarked_field_of_a_mutable_type_is_named_with_the_remedies()
    {
        var refusal = Refusal(() => new Unmarked(null));

        string[] words = ["'service'", "'handler'", "'Prices'", "'Table'", "'Monitor'", "[NotState]", "into State", "[NoUndo] on Unmarked"];
        Assert.All(words, each => Assert.Contains(each, refusal, StringComparison.Ordinal));
    }

    [Fact]
    public void A_call_that_throws_leaves_no_trace_in_the_state_and_the_fields()
    {
        Assert.Single(PaxosSetup.Empty.WithMachine("m", () => new Marked(null, sum: 0)).Machines);
        var machine = new Marked(null, sum: 0);
        var rig = new MachineRig<int>(machine, rules: 14);
        Assert.Single(rig.Apply(2).Notifications);

        var (result, notifications) = rig.Apply(-1);

        Assert.Equal((ResultKind.Failed, 0), (result.Kind, notifications.Length));
        Assert.Equal((2, 2, 2, 2UL), (machine.State, machine.Sum, machine.Position.X, machine.StateHash));
    }

    [Theory]
    [InlineData(13, 0)]
    [InlineData(14, 1)]
    public void The_declaration_counts_only_from_rules_14_on(ulong rules, int kept)
    {
        var machine = new DeclaredListing();

        var (result, notifications) = new MachineRig<int>(machine, rules).Apply(1);

        Assert.Equal((ResultKind.Failed, kept, kept), (result.Kind, machine.State.Count, notifications.Length));
    }

    [Theory]
    [InlineData(13, 1)]
    [InlineData(14, 0)]
    public void The_mark_counts_only_from_rules_14_on(ulong rules, int kept)
    {
        var machine = new Caching();

        var (result, _) = new MachineRig<int>(machine, rules).Apply(1);

        Assert.Equal((ResultKind.Failed, kept), (result.Kind, machine.State));
    }

    private static string Refusal<TState>(Func<StateMachine<TState, int, int>> create) =>
        Assert.Throws<ArgumentException>(() => PaxosSetup.Empty.WithMachine("m", create)).Message;

    private interface IService;

    [JsonDerivedType(typeof(Circle), "circle")]
    private interface IFixedShape;

    [JsonDerivedType(typeof(Point), "point")]
    private interface IMovingShape;

    private record struct Point(int X) : IMovingShape;

    private sealed record Circle(int Radius) : IFixedShape, IService;

#pragma warning disable CA1852 // Users leave their records unsealed.
    private record Box<T>(T Item);

    private record Chain(string Name, Chain? Next);
#pragma warning restore CA1852

    private union Either<TLeft, TRight>(TLeft, TRight);

    private abstract record Maybe<T>
    {
        public sealed record Some(T Value) : Maybe<T>;
    }

    private sealed record WithCache(int Count, [property: JsonIgnore] List<int>? Cache);

    [ImmutableObject(true)]
    private sealed record Bits(byte[] Bytes);

    private abstract class Unimplemented;

    private sealed class Bag : List<int>;

    private sealed class Capturing(int count)
    {
        public int Count => count;
    }

    private record Parent;

    private sealed record Child : Parent
    {
        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
        public string? Note { get; set; }
    }

    private class Listing() : StateMachine<List<int>, int, int>([])
    {
        public override int Apply(int command, in Context context)
        {
            State = [.. State, command];
            Notify("added", command);
            throw new InvalidOperationException();
        }
    }

    [NoUndo]
    private sealed class DeclaredListing : Listing;

    private sealed class Unmarked(IService? service) : StateMachine<int, int, int>(0)
    {
        private static readonly int[] Table = [1];
        private readonly Func<int, int> handler = number => number;

        public IOptionsMonitor<Chain>? Monitor { get; init; }

        private Dictionary<int, int> Prices { get; } = [];

        public override int Apply(int command, in Context context) => service is null ? handler(command) : Prices[Table[0]];
    }

    private sealed class Marked([NotState] IService? service, int sum) : StateMachine<int, int, int>(0), IHashedMachine
    {
        [NotState]
        private static readonly int[] Table = [1];

        [JsonIgnore]
        private readonly Func<int, int> handler = number => number;

        private Point position = new(0);

        public ILogger<Marked>? Logger { get; init; }

        public ILoggingAdapter? AkkaLogger { get; init; }

        [NotState]
        public Dictionary<int, int> Prices { get; } = [];

        public int Sum => sum;

        public Point Position => position;

        public ulong StateHash { get; private set; }

        public override int Apply(int command, in Context context)
        {
            State += service is null ? handler(command) : Table[0];
            Derive();
            Notify("sum", sum);
            return command < 0 ? throw new InvalidOperationException() : sum;
        }

        public override void Restore(Stream snapshot)
        {
            base.Restore(snapshot);
            Derive();
        }

        private void Derive() => (sum, position.X, StateHash) = (State, State, (ulong)State);
    }

    private sealed class Caching() : StateMachine<int, int, int>(0)
    {
        [NotState]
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
}
