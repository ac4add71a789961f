using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using Paxos.Actors.Registers;

namespace Paxos.Actors.Tests;

/// <summary>Updates random documents through a type that has a random subset of their properties.</summary>
public sealed class RandomUpdateTests
{
    private static readonly string[] Names = ["Id", "Count", "Text", "Child", "List", "Map"];

    [Fact]
    public void An_update_through_a_subset_of_the_properties_changes_nothing_else()
    {
        var codecs = new Dictionary<int, JsonCodec<Node>>();
        var changed = 0;
        for (var seed = 0; seed < 300; seed++)
        {
            var random = new Random(seed);
            // Each subset has Id, which tells the items of a list apart.
            var subset = (random.Next(32) * 2) + 1;
            var known = Names.Where((_, bit) => (subset >> bit & 1) == 1).ToHashSet();
            var codec = codecs[subset] = codecs.GetValueOrDefault(subset) ?? CodecOf(known);
            var expected = Draw(random, depth: 3);
            var stored = expected.ToJsonString(new() { WriteIndented = seed % 2 == 0 });

            var updated = JsonUpdateTests.Update(stored, old => Change(old, expected, known, random), codec).Replace('\'', '"');

            Assert.True(JsonNode.DeepEquals(expected, JsonNode.Parse(updated)), $"Seed {seed}: {stored} became {updated}");
            changed += JsonNode.DeepEquals(expected, JsonNode.Parse(stored)) ? 0 : 1;
        }
        Assert.InRange(changed, 200, 300);
    }

    private static JsonCodec<Node> CodecOf(HashSet<string> known) => new(new JsonSerializerOptions
    {
        WriteIndented = known.Count % 2 == 0,
        TypeInfoResolver = new DefaultJsonTypeInfoResolver().WithAddedModifier(info =>
        {
            foreach (var property in info.Properties.Where(property => !known.Contains(property.Name)).ToList())
                info.Properties.Remove(property);
        }),
    });

    private static JsonObject Draw(Random random, int depth)
    {
        var children = depth == 0 ? 0 : 4;
        KeyValuePair<string, JsonNode?>[] properties =
        [
            new("Id", random.Next()),
            new("Count", random.Next(3)),
            new("Text", $"é{random.Next(3)}"),
            new("Child", random.Next(children) == 0 ? null : Draw(random, depth - 1)),
            new("List", new JsonArray([.. Children()])),
            new("Map", new JsonObject(Children().Select((child, index) => KeyValuePair.Create($"k{index}", (JsonNode?)child)))),
            new($"Other{random.Next(3)}", JsonNode.Parse($"[{random.NextInt64()}{random.Next()}.10,{{\"Id\":null}}]")),
        ];
        random.Shuffle(properties);
        return new JsonObject(properties);

        IEnumerable<JsonObject> Children() => Enumerable.Range(0, random.Next(children)).Select(_ => Draw(random, depth - 1));
    }

    // Makes the same changes in the value and in the document.
    private static Node Change(Node node, JsonNode document, HashSet<string> known, Random random)
    {
        if (Chooses("Count"))
            document["Count"] = ++node.Count;
        if (Chooses("Text"))
            document["Text"] = node.Text += "!";
        if (Chooses("Child") && node.Child is not null)
            Change(node.Child, document["Child"]!, known, random);
        if (Chooses("List") && node.List is { Count: > 0 } list)
        {
            var (items, index) = (document["List"]!.AsArray(), random.Next(list.Count));
            var (item, stored) = (list[index], items[index]);
            list.RemoveAt(index);
            items.RemoveAt(index);
            if (random.Next(2) == 0)
            {
                list.Insert(0, item);
                items.Insert(0, stored);
            }
        }
        foreach (var key in Chooses("Map") ? node.Map!.Keys.ToList() : [])
        {
            if (random.Next(3) > 0)
                Change(node.Map![key], document["Map"]![key]!, known, random);
            else
                Assert.True(node.Map!.Remove(key) && document["Map"]!.AsObject().Remove(key));
        }
        return node;

        bool Chooses(string name) => known.Contains(name) && random.Next(4) > 0;
    }

    private sealed class Node
    {
        public int Id { get; set; }

        public int Count { get; set; }

        public string? Text { get; set; }

        public Node? Child { get; set; }

        public List<Node>? List { get; set; }

        public Dictionary<string, Node>? Map { get; set; }
    }
}
