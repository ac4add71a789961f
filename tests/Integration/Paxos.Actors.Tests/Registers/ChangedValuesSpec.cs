using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Net;
using System.Text.Json;
using System.Text.Json.Serialization;
using Akka.Actor;
using Paxos.Actors.Registers;
using Paxos.Actors.StateMachines;
using Paxos.Protocol.Log;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

/// <summary>A value that JSON accepts is either read back as it was, or is reported with its member and a remedy.</summary>
public sealed class ChangedValuesSpec
{
    private static readonly StringComparer AnyCase = StringComparer.OrdinalIgnoreCase;

    [Fact]
    public void Each_lost_comparer_is_found() => Assert.All(
        [
            Change(new Dictionary<string, int>(AnyCase)),
            Change(new HashSet<string>(AnyCase)),
            Change(new ConcurrentDictionary<string, int>(AnyCase)),
            Change(new SortedSet<string>(StringComparer.Ordinal)),
            Change(ImmutableDictionary.Create<string, int>(AnyCase)),
            Change(ImmutableSortedDictionary.Create<string, int>(StringComparer.Ordinal)),
            Change<IDictionary<string, int>>(new SortedDictionary<string, int>()),
            Change(new Dictionary<int, HashSet<string>> { [1] = new(AnyCase) }),
        ],
        change => Assert.Contains("loses the comparer of Box.Item", change));

    [Fact]
    public void Each_object_is_found() => Assert.All(
        [Change<object>(1), Change<object>(new Box<int>(1)), Change<object[]>(["a"]), Change(new Dictionary<int, object> { [1] = 2 })],
        change => Assert.Matches("Box.Item.* as a JsonElement", change));

    [Fact]
    public void Each_private_field_is_found()
    {
        Assert.Contains("Box.Item.lines", Change(new Cart().Add("tea")));
        Assert.Contains("Box.Item.visits", Change(new Cart().Visit()));
        var shelf = new Shelf();
        shelf.Cart.Add("tea");
        Assert.Contains("Box.Item.Cart", Change(shelf));
    }

    [Fact]
    public void Changes_behind_equal_members_are_found()
    {
        var (cart, constant) = (new Cart(), new Box<int>(1));

        Assert.Contains("two objects of Box.Item[1]", ChangeOfState<Cart[]>([cart, cart]));
        Assert.Null(ChangeOfState<Box<int>[]>([constant, constant]));
        Assert.Contains("back as a list", Change<ICollection<int>>(new HashSet<int>()));
        Assert.Contains("content of Box.Item", Change(new System.Text.StringBuilder("ab")));
        Assert.Contains("a key of Box.Item", Change(new Dictionary<string, int> { ["a😀"[..2]] = 1 }));
    }

    [Fact]
    public void A_value_or_a_command_may_refer_to_one_object_twice()
    {
        var cart = new Cart { Owner = "ann" };

        Accepted<Cart[]>([cart, cart]);
        Accepted(new KeyValuePair<Cart, Box<Cart>>(cart, new(cart)));
        Accepted(new Dictionary<string, Cart> { ["bill"] = cart, ["ship"] = cart });

        static void Accepted<T>(T value)
        {
            Assert.Null(Change(value));
            Assert.Equal(JsonSerializer.SerializeToUtf8Bytes(value), RegisterCodec.For<T>().Encode(value).ToArray());
        }
    }

    [Fact]
    public void The_check_of_a_result_does_not_run_its_iterator_again()
    {
        var next = 0;

        new JsonCodec<Box<IEnumerable<int>>>().Unchecked().Encode(new(Enumerable.Range(0, 3).Select(_ => ++next)), Assert.Fail);

        Assert.Equal(3, next);
    }

    [Fact]
    public void Unchanged_values_and_the_remedies_cause_no_warning() => Assert.All(
        [
            Change(new Dictionary<string, int> { ["a"] = 1 }),
            Change(new Dictionary<string, int>(StringComparer.Ordinal)),
            Change(ImmutableSortedSet.Create("a")),
            Change<IEnumerable<int>>(new HashSet<int> { 1 }),
            Change<object?>(null),
            Change(JsonSerializer.SerializeToElement(1)),
            Change(new Cart()),
            Change(new Mended { Tags = ["a"] }.Add("tea")),
        ],
        Assert.Null);

    [Fact]
    public void An_address_gets_advice()
    {
        Assert.Contains("IPAddress.Parse", Assert.Throws<ArgumentException>(() => Change(IPAddress.Loopback)).Message);
        Assert.Contains("IPAddress.Parse", Assert.Throws<ArgumentException>(() => Change(IPAddress.IPv6Loopback)).Message);
        Assert.Contains("IPEndPoint.Parse", Assert.Throws<ArgumentException>(() => Change(IPEndPoint.Parse("127.0.0.1:1"))).Message);
    }

    [Fact]
    public Task The_advice_for_an_actor_works() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await SimulatedCluster.StartAsync(nodes: 2);
        var probe = cluster.CreateTestProbe("a");
        Assert.Contains("ActorSelection(text)", Assert.Throws<ArgumentException>(() => Change(probe.Ref)).Message);

        var text = probe.Ref.Path.ToStringWithAddress(((ExtendedActorSystem)cluster.System("a")).Provider.DefaultAddress);
        cluster.System("b").ActorSelection(text).Tell("hello");

        Assert.Equal("hello", await probe.ExpectMsgAsync<string>());
    });

    [Theory]
    [InlineData("a")]
    [InlineData("app")]
    public Task A_changed_value_or_command_is_refused_and_a_result_warns_once(string caller) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(nodes: 1, setup: PaxosSetup.Empty.WithMachine("tags", () => new Tags()));
        IPaxos paxos = caller == "a" ? cluster["a"] : cluster.StartApp();

        for (var i = 0; i < 3; i++)
        {
            var refusal = await Assert.ThrowsAsync<ArgumentException>(() => paxos.Register<Cart>("cart").WriteAsync(new Cart().Add("tea")));
            Assert.Contains("Cart.lines", refusal.Message);
            var tags = paxos.StateMachine<Box<object>, HashSet<string>>("tags");
            await using var session = await tags.OpenSessionAsync(TimeSpan.FromSeconds(10));
            foreach (var call in new[] { tags.ApplyAsync(new(1)), tags.QueryAsync(new(1)), session.ApplyAsync(new(1)) })
                Assert.Contains("Box.Item back as a JsonElement", (await Assert.ThrowsAsync<ArgumentException>(() => call)).Message);
            await tags.ApplyAsync(new(JsonSerializer.SerializeToElement(1)));
        }

        Assert.Single(cluster.LogOf("a"), entry => $"{entry.Message}".Contains("comparer of HashSet"));
    });

    private static string? Change<T>(T item)
    {
        string? found = null;
        new JsonCodec<Box<T>>().Encode(new(item), change => found = change);
        return found;
    }

    private static string? ChangeOfState<T>(T item)
    {
        string? found = null;
        StateJson<Box<T>>.Of(new()).Encode(new(item), change => found = change);
        return found;
    }

    private sealed record Box<T>(T Item);

    private sealed class Shelf
    {
        public Cart Cart { get; } = new();
    }

    private sealed class Cart
    {
        private readonly List<string> lines = [];
        private int visits;

        public string Owner { get; init; } = "";

        public Cart Add(string line)
        {
            lines.Add(line);
            return this;
        }

        public Cart Visit()
        {
            visits = Math.Min(visits + 1, 10);
            return this;
        }
    }

    private sealed class Mended
    {
        [JsonIgnore]
        private readonly List<string> cache = [];

        [JsonInclude]
        private List<string> lines = [];

        public HashSet<string> Tags { get; init => field = new(value, AnyCase); } = new(AnyCase);

        public Mended Add(string line)
        {
            lines = [.. lines, line];
            cache.Add(line);
            return this;
        }
    }

    private sealed class Tags : StateMachine<Box<object>, HashSet<string>>
    {
        public override HashSet<string> Apply(Box<object> command, in Context context) => new(AnyCase);

        public override Action<Stream> Freeze() => _ => { };

        public override void Restore(Stream snapshot)
        {
        }
    }
}
