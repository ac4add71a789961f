using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using Paxos.Actors.Registers;
using Paxos.Actors.StateMachines;
using Paxos.Protocol;
using Paxos.Protocol.Log;

namespace Paxos.Actors.Tests;

/// <summary>From rules 14 on, a result or a notification has the same bytes in every process.</summary>
public sealed class SortedResultsTests
{
    private const string Keys = """["a","b","c"]""";
    private const string Pairs = """{"a":1,"b":1,"c":1}""";

    // A process has one order of hashes, so the items come in two orders instead.
    private static readonly string[][] Orders = [["c", "a", "b"], ["b", "c", "a"]];

    [Fact]
    public void An_unordered_collection_is_sorted()
    {
        AssertIs(Keys, keys => keys.ToHashSet());
        AssertIs(Keys, keys => keys.ToImmutableHashSet(new InOrder(keys)));
        AssertIs<IEnumerable<string>>(Keys, keys => keys.ToHashSet());
        AssertIs<IEnumerable<string>>(Keys, keys => Counts(keys).Keys);
        AssertIs(Keys, keys => Counts(keys).ToImmutableDictionary(new InOrder(keys)).Keys);
        AssertIs(Pairs, Counts);
        AssertIs(Pairs, keys => Counts(keys).ToImmutableDictionary(new InOrder(keys)));
        AssertIs(Pairs, keys => new ConcurrentDictionary<string, int>(Counts(keys), new InOrder(keys)));
        AssertIs<IReadOnlyDictionary<string, int>>(Pairs, keys => Counts(keys).AsReadOnly());
        AssertIs<object>(Pairs, Counts);
    }

    [Fact]
    public void An_unordered_collection_is_sorted_at_any_place()
    {
        AssertIs($"[{Keys},[],{Keys}]", keys => new List<HashSet<string>> { keys.ToHashSet(), new(), keys.ToHashSet() });
        AssertIs($$"""{"a":{{Keys}},"b":{{Keys}},"c":{{Keys}}}""", keys => keys.ToDictionary(key => key, _ => keys.ToHashSet()));
        AssertIs($$"""[{"Item":["0",{{Keys[1..]}}},{"Item":{{Keys}}}]""", keys =>
            new HashSet<Box<HashSet<string>>> { new([.. keys]), new([.. keys, "0"]) });
        AssertIs(Keys, keys => new NumberOrSet(keys.ToHashSet()));
        AssertIs<Dictionary<string, int>>(Pairs, keys => new Counted(keys));
        AssertIs<Tags>($$"""{"type":"more","$values":{{Keys}}}""", keys => new MoreTags { keys[0], keys[1], keys[2] });
    }

    [Fact]
    public void The_signs_of_JSON_in_a_text_end_no_item()
    {
        const string Signs = "\",]}[{\\";
        var relaxed = new JsonSerializerOptions { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };
        var expected = JsonSerializer.Serialize(Orders[0].Order(StringComparer.Ordinal).Select(key => key + Signs), relaxed);

        AssertIs(expected, keys => keys.Select(key => key + Signs).ToHashSet(), relaxed);
    }

    [Fact]
    public void The_options_of_the_app_apply()
    {
        var options = new JsonSerializerOptions
        {
            WriteIndented = true,
            NewLine = "\r\n",
            NumberHandling = JsonNumberHandling.WriteAsString | JsonNumberHandling.AllowReadingFromString,
            DictionaryKeyPolicy = JsonNamingPolicy.SnakeCaseUpper,
        };

        AssertIs("[\n  {\n    \"A\": \"1\",\n    \"B\": \"1\",\n    \"C\": \"1\"\n  }\n]", keys => new[] { Counts(keys) }, options);
    }

    [Fact]
    public void An_ordered_collection_keeps_its_order()
    {
        var descending = Comparer<string>.Create((one, other) => string.CompareOrdinal(other, one));

        AssertIs<IEnumerable<string>>("""["c","b","a"]""", keys => keys.Order(descending).ToList());
        AssertIs<IEnumerable<string>>("""["c","b","a"]""", keys => keys.ToImmutableSortedSet(descending));
        AssertIs<IEnumerable<string>>("""["c","b","a"]""", keys => new SortedDictionary<string, int>(Counts(keys), descending).Keys);
        AssertIs("""{"c":1,"b":1,"a":1}""", keys => new OrderedDictionary<string, int>(Counts([.. keys.Order(descending)])));
    }

    [Fact]
    public void A_local_time_has_no_offset_of_the_process()
    {
        var local = new DateTime(2030, 1, 2, 3, 4, 5, DateTimeKind.Utc).ToLocalTime();

        AssertIs(
            """{"2030-01-02T03:04:05+00:00":"2030-01-02T03:04:05+00:00"}""", _ => new Dictionary<DateTime, DateTime?> { [local] = local });
    }

    [Fact]
    public void Rules_13_keep_their_bytes()
    {
        var (result, notifications) = new MachineRig<HashSet<string>>(new Answering<HashSet<string>>([.. Orders[0]]), rules: 13).Apply(0);

        Assert.All([result.Value, .. notifications], value => Assert.Equal("""["c","a","b"]""", TextOf(value)));
    }

    private static void AssertIs<T>(string expected, Func<string[], T> create, JsonSerializerOptions? options = null)
    {
        var codec = new JsonCodec<T>(options);
        foreach (var keys in Orders)
        {
            var (result, notifications) = new MachineRig<T>(new Answering<T>(create(keys)), rules: 14, codec).Apply(0);

            Assert.Equal((expected, expected), (TextOf(result.Value), TextOf(Assert.Single(notifications))));
            Assert.NotNull(codec.Decode(result.Value.Bytes));
        }
    }

    private static string TextOf(Value value) => Encoding.UTF8.GetString(value.Bytes.Span);

    private static Dictionary<string, int> Counts(string[] keys) => keys.ToDictionary(key => key, _ => 1);

    private sealed record Box<T>(T Item);

    private union NumberOrSet(int, HashSet<string>);

    private sealed class Counted(string[] keys) : Dictionary<string, int>(Counts(keys));

    [JsonPolymorphic(TypeDiscriminatorPropertyName = "type")]
    [JsonDerivedType(typeof(MoreTags), "more")]
    private class Tags : HashSet<string>;

    private sealed class MoreTags : Tags;

    private sealed class InOrder(string[] keys) : EqualityComparer<string>
    {
        public override bool Equals(string? x, string? y) => x == y;

        public override int GetHashCode(string obj) => Array.IndexOf(keys, obj);
    }

    private sealed class Answering<T>([NotState] T answer) : StateMachine<int, int, T>(0)
    {
        public override T Apply(int command, in Context context)
        {
            Notify("answer", answer);
            return answer;
        }
    }
}
