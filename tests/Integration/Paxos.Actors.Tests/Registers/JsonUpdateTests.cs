using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Paxos.Actors.Registers;

namespace Paxos.Actors.Tests;

/// <summary>The texts have single quotes in place of double quotes.</summary>
public sealed class JsonUpdateTests
{
    private const string Three = "[{'N':1,'x':1},{'N':2,'x':2},{'N':3}]";
    private const string Twins = "[{'N':1,'x':1},{'N':1,'x':2},{'N':3}]";
    private const string Counters = "{'a':{'N':1,'x':1},'b':{'N':2,'x':2}}";
    private const string Prices = "{'Now':{'N':1,'Price':1,'x':1},'Last':{'N':2,'Price':2,'x':2}}";

    private static readonly Dictionary<string, (Func<string> Update, string Expected)> Kept = new()
    {
        ["depth"] = (() => Update<Box>("{'a':[1],'Item':{'N':1,'x':{}}}", _ => new(new(2))), "{'a':[1],'Item':{'N':2,'x':{}}}"),
        ["null"] = (() => Update<Box>("{'a':1,'Item':{'N':1,'x':1}}", _ => new(null)), "{'a':1,'Item':null}"),
        ["letter case"] = (() => Update<Item>("{'n':1,'x':1}", _ => new(2)), "{'n':2,'x':1}"),
        ["web options"] = (() => Update("{'N':1,'x':1}", _ => new(2), new JsonCodec<Item>(JsonSerializerOptions.Web)), "{'N':2,'x':1}"),
        ["comments"] = (
            () => Update<Item>("\uFEFF// a\n{ 'N': 1, /* b */ 'x': 1, }\n", _ => new(2)), "// a\n{ 'N': 2, /* b */ 'x': 1, }\n"),
        ["digits"] = (
            () => Update<Priced>("{'N':1,'Price':0.10000000000000000001,'x':1e400}", old => old with { N = 2 }),
            "{'N':2,'Price':0.10000000000000000001,'x':1e400}"),
        ["enums"] = (() => Update<DayOfWeek[]>("[1,'tuesday',3]", old => [old[0], old[1], DayOfWeek.Friday]), "[1,'tuesday','Friday']"),
        ["mutation"] = (() => Update<List<Item>>(Three, old => { old.RemoveAt(0); return old; }), "[{'N':2,'x':2},{'N':3}]"),
        ["reordered"] = (() => Update<Item[]>(Three, old => [old[2], old[1], old[0]]), "[{'N':3},{'N':2,'x':2},{'N':1,'x':1}]"),
        ["inserted"] = (() => Update<Item[]>("[{'n':1,'x':1}]", old => [new(0), .. old]), "[{'N':0},{'n':1,'x':1}]"),
        ["known item"] = (() => Update<Item[]>(Three, old => [old[0], old[1], new(4)]), "[{'N':1,'x':1},{'N':2,'x':2},{'N':4}]"),
        ["equal items"] = (() => Update<Item[]>(Twins, old => [.. old, new(1)]), Twins[..^1] + ",{'N':1}]"),
        ["dictionary"] = (
            () => Update<Dictionary<string, Item>>("{'a':{'N':1,'x':1},'A':{'N':2,'x':2}}", _ => new() { ["A"] = new(3) }),
            "{'A':{'N':3,'x':2}}"),
        ["counters"] = (
            () => Update<Dictionary<string, Item>>(Counters, _ => new() { ["a"] = new(2), ["b"] = new(3) }),
            "{'a':{'N':2,'x':1},'b':{'N':3,'x':2}}"),
        ["neighbors"] = (
            () => Update<Offers>(Prices, old => new(old.Now with { N = 2 }, old.Last! with { N = 1 })),
            "{'Now':{'N':2,'Price':1,'x':1},'Last':{'N':1,'Price':2,'x':2}}"),
        ["spelled keys"] = (
            () => Update<Dictionary<DayOfWeek, int>>("{'1':1,'2':2}", _ => new() { [DayOfWeek.Monday] = 5 }), "{'1':5}"),
        ["same subtype"] = (() => Update<Pet>("{'$type':'cat','Lives':9,'x':1}", _ => new Cat(8)), "{'$type':'cat','Lives':8,'x':1}"),
        ["late subtype"] = (() => Update<Pet>("{'lives':9,'x':1,'$Type':'cat'}", _ => new Cat(8)), "{'lives':8,'x':1,'$Type':'cat'}"),
        ["other subtype"] = (() => Update<Pet>("{'$type':'cat', 'Lives':9}", _ => new Dog()), "{'$type':'dog'}"),
        ["ignored"] = (() => Update<Odd>("{'N':1,'Hidden':5}", old => old with { N = 2 }), "{'N':2,'Hidden':5}"),
        ["omitted"] = (() => Update<Odd>("{'N':1,'Note':'a','x':1}", old => old with { Note = null }), "{'N':1,'x':1}"),
        ["former name"] = (() => Update<Renamed>("{'Old':1,'x':1}", _ => new() { N = 2 }), "{'x':1,'N':2}"),
        ["converter"] = (() => Update<Wrapped>("{'Item':{'N':1,'x':1}}", _ => new(new(2))), "{'Item':{'N':2,'x':1}}"),
        ["extension data"] = (() => Update<Open>("{ 'x':1,'y':2}", old => { old.Others!.Remove("x"); return old; }), "{'y':2}"),
        ["null in a changed item"] = (() => Update<Item[]>("[{'N':1,'x':null}]", _ => [new(2)]), "[{'N':2,'x':null}]"),
        ["null in equal items"] = (() => Update<Item[]>("[{'N':1,'x':null},{'N':1}]", old => old[1..]), "[{'N':1,'x':null}]"),
        ["null in another subtype"] = (() => Update<Pet>("{'$type':'cat','Lives':9,'x':null}", _ => new Dog()), "{'$type':'dog'}"),
        ["null in a moved value"] = (
            () => Update<Dictionary<string, Item>>("{'a':{'N':1,'x':null}}", old => new() { ["b"] = old["a"] }), "{'b':{'N':1}}"),
        ["null in a second spelling"] = (() => Update("{'n':null}", _ => new(2), new JsonCodec<Item>(new())), "{'N':2}"),
        ["null in a value that cannot be encoded"] = (() => Update<Touchy>("{'N':0,'x':null}", _ => new(1)), "{'N':1,'Inverse':1}"),
        ["defaults"] = (() => Update<Limits>("{}", old => old with { Paused = true }), "{'MaxRunning':2,'Paused':true}"),
        ["skip"] = (() => Update<Pruned[]>("[{'N':1,'x':1},{'N':2,'x':1}]", old => [old[0], new(3)]), "[{'N':1},{'N':3}]"),
    };

    private static readonly Dictionary<string, (Func<string> Update, string Path)> Refused = new()
    {
        ["changed item"] = (() => Update<Item[]>(Three, old => [old[0], new(5), old[2]]), "$[1].x"),
        ["one of equal items"] = (() => Update<Item[]>(Twins, old => old[1..]), "$[0].x"),
        ["reordered equal items"] = (() => Update<Item[]>(Twins, old => [old[2], old[1], old[0]]), "$[0].x"),
        ["other subtype"] = (() => Update<Pet>("{'$type':'cat','Lives':9,'x':1}", _ => new Dog()), "$.x"),
        ["moved"] = (() => Update<Dictionary<string, Item>>("{'a':{'N':1,'x':1}}", old => new() { ["b"] = old["a"] }), "$.a.x"),
        ["swapped"] = (() => Update<Dictionary<string, Item>>(Counters, old => new() { ["a"] = old["b"], ["b"] = old["a"] }), "$.b.x"),
        ["moved over another"] = (() => Update<Dictionary<string, Item>>(Counters, old => new() { ["b"] = old["a"] }), "$.a.x"),
        ["shifted"] = (() => Update<Offers>(Prices, old => new(new(3, 3), old.Now)), "$.Now.x"),
        ["shifted to a free place"] = (() => Update<Offers>("{'Now':{'N':1,'Price':1,'x':1}}", old => new(new(3, 3), old.Now)), "$.Now.x"),
        ["data beside a null"] = (() => Update<Item[]>("[{'N':1,'x':null,'y':[null]}]", _ => [new(2)]), "$[0].y"),
        ["value that cannot be encoded"] = (() => Update<Touchy>("{'N':0,'x':null,'y':1}", _ => new(1)), "$.y,"),
        ["second spelling"] = (() => Update("{'n':1}", _ => new(2), new JsonCodec<Item>(new())), "$.n"),
    };

    public static TheoryData<string> KeptNames => [.. Kept.Keys];

    public static TheoryData<string> RefusedNames => [.. Refused.Keys];

    [Theory]
    [MemberData(nameof(KeptNames))]
    public void An_update_changes_only_what_its_function_has_changed(string name) => Assert.Equal(Kept[name].Expected, Kept[name].Update());

    [Theory]
    [MemberData(nameof(RefusedNames))]
    public void An_update_is_refused_if_the_place_of_a_property_is_unclear(string name) => Assert.Contains(
        $"property {Refused[name].Path} ", Assert.Throws<ArgumentException>(Refused[name].Update).Message, StringComparison.Ordinal);

    internal static string Update<T>(string stored, Func<T, T> update, JsonCodec<T>? codec = null)
    {
        codec = (JsonCodec<T>)Codecs.ForRegister(codec);
        var old = new RegisterItem("key", 1, Encoding.UTF8.GetBytes(stored.Replace('\'', '"')));
        var merged = JsonUpdate.Apply(codec, old, codec.Encode(update(codec.Decode(old.Value))));
        return Encoding.UTF8.GetString(merged.Bytes.Span).Replace('"', '\'');
    }

    private sealed record Item(int N = 0);

    private sealed record Limits(int MaxRunning = 2, bool Paused = false);

    private sealed record Touchy(int N)
    {
        public int Inverse => 1 / N;
    }

    private sealed record Box(Item? Item);

    private sealed record Priced(int N, double Price);

    private sealed record Offers(Priced Now, Priced? Last = null);

    [JsonDerivedType(typeof(Cat), "cat")]
    [JsonDerivedType(typeof(Dog), "dog")]
    private abstract record Pet;

    private sealed record Cat(int Lives) : Pet;

    private sealed record Dog : Pet;

    private sealed record Odd(int N)
    {
        [JsonIgnore]
        public int Hidden { get; init; }

        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
        public string? Note { get; init; }
    }

    private sealed class Renamed : IJsonOnDeserialized
    {
        public int N { get; set; }

        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
        public int? Old { get; set; }

        public void OnDeserialized() => (N, Old) = (Old ?? N, null);
    }

    private sealed record Wrapped([property: JsonConverter(typeof(ItemConverter))] Item Item);

    private sealed class ItemConverter : JsonConverter<Item>
    {
        public override Item? Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            JsonSerializer.Deserialize<Item>(ref reader);

        public override void Write(Utf8JsonWriter writer, Item value, JsonSerializerOptions options) =>
            JsonSerializer.Serialize(writer, value);
    }

    private sealed class Open
    {
        [JsonExtensionData]
        public Dictionary<string, JsonElement>? Others { get; init; }
    }

    [JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Skip)]
    private sealed record Pruned(int N);
}
