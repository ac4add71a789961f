using System.Collections.Concurrent;
using System.Collections.Frozen;
using System.Collections.Immutable;
using System.Collections.ObjectModel;
using System.Text.Json;
using System.Text.Json.Serialization;
using Paxos.Actors.Json;
using Paxos.Actors.StateMachines;
using Paxos.Protocol.Log;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

public sealed class UnreadableTypesSpec
{
    [Theory]
    [InlineData(typeof(Box<ReadOnlyCollection<string>>), "Box.Item,", "List")]
    [InlineData(typeof(Box<ConcurrentBag<int>>), "Box.Item,", "List")]
    [InlineData(typeof(Box<FrozenSet<string>>), "Box.Item,", "HashSet")]
    [InlineData(typeof(Box<ReadOnlyDictionary<string, int>>), "Box.Item,", "Use a Dictionary")]
    [InlineData(typeof(Box<FrozenDictionary<string, int>>), "Box.Item,", "Use a Dictionary")]
    [InlineData(typeof(Box<Dictionary<object, int>>), "Box.Item,", "as its keys")]
    [InlineData(typeof(Box<int[,]>), "Box.Item", "Change the type")]
    [InlineData(typeof(Box<IComparable>), "Box.Item,", "[JsonDerivedType]")]
    [InlineData(typeof(Dictionary<string, Job[]>), "Dictionary[…][…],", "'jobId'")]
    [InlineData(typeof(Basket), "Basket,", "'items'")]
    [InlineData(typeof(Shape), "Polygon.Corners,", "HashSet")]
    public void An_unreadable_member_is_named_with_its_remedy(Type type, string member, string remedy)
    {
        var problem = Assert.Single(TypeCheck.Unreadable(JsonSerializerOptions.Default, type));

        Assert.Contains($"JSON cannot read {member}", problem, StringComparison.Ordinal);
        Assert.Contains(remedy, problem, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(typeof(Box<IReadOnlyList<DateTime?>>))]
    [InlineData(typeof(Box<IReadOnlyDictionary<Guid, ImmutableArray<DayOfWeek>>>))]
    [InlineData(typeof(Box<ISet<KeyValuePair<string, byte[]>>>))]
    [InlineData(typeof(Box<ImmutableSortedDictionary<string, JsonElement>>))]
    [InlineData(typeof(Box<IReadOnlySet<string>>))]
    [InlineData(typeof(Tree))]
    public void A_readable_type_has_no_problem(Type type) => Assert.Empty(TypeCheck.Unreadable(JsonSerializerOptions.Default, type));

    [Fact]
    public void A_machine_with_an_unreadable_member_is_refused_at_the_registration()
    {
        Assert.Contains("FrozenSet", Refusal<FrozenSet<string>, int, int>(), StringComparison.Ordinal);
        Assert.Contains("'jobId'", Refusal<int, Job, int>(), StringComparison.Ordinal);
        Assert.Contains("'items'", Refusal<int, int, Basket>(), StringComparison.Ordinal);
        Assert.Contains("JsonElement", Refusal<int, int, object>(), StringComparison.Ordinal);

        static string Refusal<TState, TCommand, TResult>() => Assert.Throws<ArgumentException>(() =>
            PaxosSetup.Empty.WithMachine("boxes", () => new Boxes<TState, TCommand, TResult>())).Message;
    }

    [Fact]
    public Task A_client_without_the_machine_refuses_an_unreadable_result() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(nodes: 1);

        var refusal = Assert.Throws<ArgumentException>(() => cluster.StartApp().StateMachine<int, Box<Basket>>("boxes"));

        Assert.Contains("'items'", refusal.Message, StringComparison.Ordinal);
    });

    private sealed record Box<T>(T? Item);

    private sealed class Job(string jobId)
    {
        public string Id { get; } = jobId;
    }

    private sealed class Basket(IEnumerable<string> items)
    {
        public ImmutableList<string> Items { get; init; } = [.. items];
    }

    [JsonDerivedType(typeof(Polygon), "polygon")]
    private abstract record Shape;

    private sealed record Polygon(FrozenSet<int> Corners) : Shape;

    private sealed record Tree(List<Tree> Children, [property: JsonIgnore] FrozenSet<int>? Cache)
    {
        public ReadOnlyCollection<Tree> Computed => Children.AsReadOnly();
    }

    private sealed class Boxes<TState, TCommand, TResult>() : StateMachine<Box<TState>, Box<TCommand>, Box<TResult>>(new(default))
    {
        public override Box<TResult> Apply(Box<TCommand> command, in Context context) => new(default);
    }
}
