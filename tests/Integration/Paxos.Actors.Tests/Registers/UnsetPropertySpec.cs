using Akka.Event;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

/// <summary>JSON skips the stored value of a property without a public setter, so a read must say so.</summary>
public sealed class UnsetPropertySpec
{
    [Fact]
    public Task A_read_warns_once_of_a_property_that_cannot_be_set() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(nodes: 1);
        await cluster["a"].Registers.WriteAsync("settings", """{"Hosts":["a"],"Secret":"s","Inner":[],"Port":1,"Twice":2}"""u8.ToArray());

        Assert.Contains("WithList.Hosts", Assert.Single(await WarningsAsync<WithList>()));
        Assert.Contains("WithPrivateSetter.Secret", Assert.Single(await WarningsAsync<WithPrivateSetter>()));
        Assert.Contains("Outer.Inner[…].Hosts", Assert.Single(await WarningsAsync<Outer>()));
        Assert.Empty(await WarningsAsync<Computed>());

        async Task<List<string>> WarningsAsync<T>()
        {
            var before = cluster.LogOf("a").Count;
            await cluster["a"].Register<T>("settings").ReadAsync();
            await cluster["a"].Register<T>("settings").ReadAsync();
            var lines = cluster.LogOf("a").Skip(before).OfType<Warning>().Select(line => $"{line.Message}");
            return [.. lines.Where(line => line.StartsWith("The register 'settings' is read as"))];
        }
    });

    public sealed class WithList
    {
        public List<string> Hosts { get; } = [];
    }

    public sealed class WithPrivateSetter
    {
        public string? Secret { get; private set; }
    }

    public sealed record Outer(List<WithList> Inner);

    public sealed record Computed(int Port)
    {
        public int Twice => Port * 2;
    }
}
