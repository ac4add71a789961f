using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Paxos.Actors.Registers;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests.Deployments;

public sealed class DroppedPropertySpec
{
    private const string Warning = "UpdateAsync has dropped";

    [Theory]
    [InlineData("a")]
    [InlineData("app")]
    public Task An_update_that_drops_a_property_writes_and_warns_once_for_each_type(string caller) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(nodes: 1);
        IPaxos paxos = caller == "app" ? cluster.StartApp() : cluster["a"];

        for (var i = 0; i < 2; i++)
            Assert.Equal("""{"Count":1}""", await UpdateAsync<Item>(cluster, paxos, """{"Count":1,"Col\nor":"red"}"""));
        await UpdateAsync<Box>(cluster, paxos, """{"Items":[{"Count":1},{"Count":2,"Size":3}]}""");

        Assert.Collection(
            cluster.Lines(caller, Warning),
            line => Assert.Contains("Col?or", line, StringComparison.Ordinal),
            line => Assert.Contains("the property $.Items[1].Size from the register 'key'", line, StringComparison.Ordinal));
    });

    [Fact]
    public Task An_update_that_keeps_every_property_does_not_warn() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(nodes: 1);
        var paxos = cluster["a"];

        await UpdateAsync<Item>(cluster, paxos, "{}");
        await UpdateAsync(cluster, paxos, """{"count":1}""", new JsonCodec<Item>(new JsonSerializerOptions(JsonSerializerDefaults.Web)));
        await UpdateAsync<Dictionary<string, int>>(cluster, paxos, """{"any":1}""");
        await UpdateAsync<Pruned>(cluster, paxos, """{"Count":1,"Retired":true}""");
        Assert.Equal("""{"Count":1,"Color":"red"}""", await UpdateAsync<Open>(cluster, paxos, """{"Count":1,"Color":"red"}"""));
        await paxos.Register<Item>("absent").UpdateAsync(_ => new Item(1));

        Assert.Empty(cluster.Lines("a", Warning));
    });

    // Returns what is stored after the update.
    private static async Task<string> UpdateAsync<T>(SimulatedCluster cluster, IPaxos paxos, string stored, ICodec<T>? codec = null)
    {
        await cluster["a"].Registers.WriteAsync("key", Encoding.UTF8.GetBytes(stored));
        await Eventually.SucceedsAsync(() => paxos.Register("key", codec).UpdateAsync(old => old!));
        return (await cluster["a"].Register<string>("key").ReadAsync())!.Value;
    }

    private sealed record Item(int Count);

    private sealed record Box(Item[] Items);

    [JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Skip)]
    private sealed record Pruned(int Count);

    private sealed record Open(int Count)
    {
        [JsonExtensionData]
        public Dictionary<string, JsonElement>? Unknown { get; init; }
    }
}
