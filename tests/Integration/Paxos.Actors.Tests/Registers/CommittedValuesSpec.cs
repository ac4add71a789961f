using System.Collections;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Akka.Actor;
using Paxos.Actors.Messaging;
using Paxos.Actors.Registers;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

/// <summary>A write is refused, or the next read with the key's type gives the value that was set. Types and values are drawn.</summary>
public sealed class CommittedValuesSpec
{
    private const int Rounds = 400;

    private static readonly Type[] Leaves =
        [typeof(int), typeof(long), typeof(decimal), typeof(Seat), typeof(Seat), typeof(Plan), typeof(Payment), typeof(Guest)];

    private static readonly Dictionary<Type, Type[]> Subtypes = new()
    {
        [typeof(Seat)] = [typeof(Free), typeof(Held), typeof(Sold)],
        [typeof(Plan)] = [typeof(Trial), typeof(Paid)],
        [typeof(Payment)] = [typeof(Card), typeof(Voucher)],
    };

    private enum Way
    {
        Update,
        SetAfterRead,
        SetOfOtherType,
        SetWithoutRead,
        PutMessage,
        CompareAndSetMessage,
        UpdateMessage,
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public Task A_write_is_refused_or_read_back(int seed) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await SimulatedCluster.StartAsync(nodes: 1);
        var caller = new Caller(cluster["a"], cluster.System("a").ActorOf(PaxosGateway.Props(cluster["a"])), new Random(seed));

        for (var round = 0; round < Rounds; round++)
            await caller.TryAsync($"key/{round}");

        Assert.All(Enum.GetValues<Way>(), way => Assert.Contains((way, true), caller.Outcomes));
        Assert.All([Way.Update, Way.SetOfOtherType, Way.SetWithoutRead], way => Assert.Contains((way, false), caller.Outcomes));
    });

    private sealed class Caller(IPaxos paxos, IActorRef gateway, Random random)
    {
        public HashSet<(Way, bool IsApplied)> Outcomes { get; } = [];

        public Task TryAsync(string key)
        {
            var (type, way) = (DrawType(depth: 0), (Way)random.Next(Enum.GetValues<Way>().Length));
            var value = Draw(way == Way.SetOfOtherType ? DrawType(depth: 1) : type);
            // C# infers the type of a new object. A union's case is a type of its own only for a transaction, which knows the read.
            var given = value is Payment { Value: { } inner } && way == Way.SetAfterRead ? inner : value;
            var isNamed = way is Way.Update || (way != Way.SetOfOtherType && given == value && random.Next(3) == 0);
            var inferred = isNamed ? type : given.GetType();
            return (Task)typeof(Caller).GetMethod(nameof(CheckAsync))!.MakeGenericMethod(type, inferred)
                .Invoke(this, [key, way, Draw(type), given])!;
        }

        public async Task CheckAsync<TKey, TValue>(string key, Way way, TKey old, TValue value)
        {
            var (typed, text) = (paxos.Register<TKey>(key), paxos.Register<string>(key));
            var stored = JsonOf(old);
            if (random.Next(2) == 0)
                AddUnknown(stored);
            var before = random.Next(5) == 0 ? null : await text.WriteAsync(stored.ToJsonString());
            var story = $"{way} of {typeof(TValue)} {JsonOf(value).ToJsonString()} to {typeof(TKey)} {before?.Value}";

            var failure = await Record.ExceptionAsync(() => WriteAsync(typed, way, before?.Version ?? 0, value));

            Outcomes.Add((way, failure is null));
            if (failure is not null)
            {
                Assert.True(failure is ArgumentException, $"{story}: {failure}");
                Assert.Equal(before, await text.ReadAsync());
                return;
            }
            var expected = value is TKey own ? JsonOf(own) : JsonOf(value);
            var read = JsonOf((await typed.ReadAsync())!.Value);
            Assert.True(JsonNode.DeepEquals(expected, read), $"{story} reads as {read.ToJsonString()}");
        }

        private static JsonNode JsonOf<T>(T value) => JsonNode.Parse(RegisterCodec.For<T>().Encode(value).Span)!;

        private Task WriteAsync<TKey, TValue>(IRegister<TKey> register, Way way, ulong version, TValue value) => way switch
        {
            Way.Update => register.UpdateAsync(_ => (TKey)(object)value!),
            Way.PutMessage => AskAsync(new Put<TValue>(register.Key, value)),
            Way.CompareAndSetMessage => AskAsync(new CompareAndSet<TValue>(register.Key, version, value)),
            Way.UpdateMessage => AskAsync(new Update<TValue>(register.Key, _ => value)),
            _ => paxos.Registers.TransactAsync(async tx =>
            {
                if (way != Way.SetWithoutRead)
                    await tx.GetAsync<TKey>(register.Key);
                tx.Set(register.Key, value);
            }),
        };

        private async Task AskAsync(GatewayCall call)
        {
            var reply = await gateway.Ask<GatewayReply>(call, TimeSpan.FromMinutes(1));
            if (reply is RequestFailed failed)
                throw failed.Cause;
            Assert.IsNotType<VersionMismatch>(reply);
        }

        private Type DrawType(int depth) => random.Next(depth < 2 ? 8 : 1) switch
        {
            4 => typeof(Box<>).MakeGenericType(DrawType(depth + 1)),
            5 => typeof(Pair<,>).MakeGenericType(DrawType(depth + 1), DrawType(depth + 1)),
            6 => typeof(List<>).MakeGenericType(DrawType(depth + 1)),
            7 => typeof(Dictionary<,>).MakeGenericType(typeof(string), DrawType(depth + 1)),
            _ => Leaves[random.Next(Leaves.Length)],
        };

        private object Draw(Type type)
        {
            if (Subtypes.TryGetValue(type, out var subtypes))
            {
                var value = Draw(subtypes[random.Next(subtypes.Length)]);
                return type == typeof(Payment) ? Activator.CreateInstance(type, value)! : value;
            }
            if (type.IsPrimitive || type == typeof(decimal))
                return type == typeof(decimal) ? random.Next(6) / 2m : type == typeof(int) ? random.Next(3) : (object)(long)random.Next(3);
            if (type == typeof(string))
                return $"name {random.Next(2)}";
            if (!type.IsAssignableTo(typeof(IEnumerable)))
            {
                var parameters = type.GetConstructors()[0].GetParameters();
                return Activator.CreateInstance(type, [.. parameters.Select(each => Draw(each.ParameterType))])!;
            }
            var items = Activator.CreateInstance(type)!;
            for (var left = random.Next(3); left > 0; left--)
            {
                if (items is IDictionary entries)
                    entries[$"k{random.Next(3)}"] = Draw(type.GenericTypeArguments[1]);
                else
                    ((IList)items).Add(Draw(type.GenericTypeArguments[0]));
            }
            return items;
        }

        // Skips dictionaries, whose keys begin with k, and the cases of a union, which an unknown property makes unreadable.
        private void AddUnknown(JsonNode? node)
        {
            foreach (var inner in (node as JsonObject)?.Select(part => part.Value) ?? node as JsonArray ?? [])
                AddUnknown(inner);
            if (node is JsonObject { Count: > 0 } it && it.First().Key is not (['k', ..] or "Number" or "Code") && random.Next(2) == 0)
                it["Later"] = random.Next(2);
        }
    }

    [JsonDerivedType(typeof(Free), "free")]
    [JsonDerivedType(typeof(Held), "held")]
    [JsonDerivedType(typeof(Sold), "sold")]
    private abstract record Seat;

    private sealed record Free : Seat;

    private sealed record Held(string By) : Seat;

    private sealed record Sold(string By) : Seat;

    [JsonPolymorphic(InferClosedTypePolymorphism = true)]
    private closed record Plan;

    private sealed record Trial(int Days) : Plan;

    private sealed record Paid(int Days, Seat Seat) : Plan;

    [JsonUnion(TypeClassifier = typeof(JsonUnionTypeStructuralClassifier))]
    private union Payment(Card, Voucher);

    private sealed record Card(string Number);

    private sealed record Voucher(string Code, Guest Owner);

    private sealed record Guest(string By, int Visits);

    private sealed record Box<T>(T Item);

    private sealed record Pair<TOne, TOther>(TOne Item, TOther Other);
}
