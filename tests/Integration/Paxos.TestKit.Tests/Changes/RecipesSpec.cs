using System.Text;
using System.Text.Json.Serialization;
using Akka.Hosting;
using Microsoft.Extensions.Hosting;
using Paxos.Actors;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Registers;
using Paxos.Actors.StateMachines;
using Paxos.Hosting;
using Paxos.TestKit.Clusters;
using Paxos.TestKit.Hosting;

namespace Paxos.TestKit.Tests.Changes;

/// <summary>The recipes of docs/guide/changes.md that the page does not show as a spec.</summary>
public sealed class RecipesSpec
{
    private const string Stored = """{"Name":"Ann","Phone":"123"}""";

    [Theory]
    [InlineData("Stock.cs")]
    [InlineData("RolloutSpec.cs")]
    public void The_page_shows_the_code_as_it_stands(string file) => Assert.Contains(
        $"```csharp\n{File.ReadAllText(Path.Combine(Repository.Root, "tests", "Integration", "Paxos.TestKit.Tests", "Changes", file))}```",
        File.ReadAllText(Path.Combine(Repository.Root, "docs", "guide", "changes.md")),
        StringComparison.Ordinal);

    [Fact]
    public Task A_hosted_app_that_offers_no_version_yet_can_roll_back_after_the_whole_rollout() => VirtualTime.RunAsync(async () =>
    {
        var before = Release(() => new Old.Stock());
        await using var cluster = await HostedCluster.StartAsync(nodes: 3, before, "paxos.log.snapshot-every-slots = 3");
        await DeployAsync(Release(() => new Stock(newestVersion: 0)));
        Assert.Equal(new Level(-5), await Stock().ApplyAsync(new Move("tea", -5)));
        await Assert.ThrowsAsync<NotAppliedException>(() => Stock().ApplyAsync(new Discard("tea")));
        await DeployAsync(before);
        await DeployAsync(Release(() => new Stock(newestVersion: 1)));

        // A restart keeps the release.
        await cluster.RestartAsync("a");
        await cluster.ReadyAsync();
        Assert.Equal(new Level(0, Before: -5), await Stock().ApplyAsync(new Discard("tea")));
        await Assert.ThrowsAsync<InvalidOperationException>(() => cluster.DeployAsync("a", PaxosSetup.Empty));

        IReplicatedMachine<StockCommand, Level> Stock() => cluster["a"].StateMachine<StockCommand, Level>("stock");

        async Task DeployAsync(Action<IHostApplicationBuilder> release)
        {
            foreach (var node in cluster.Names)
            {
                await cluster.DeployAsync(node, release);
                await cluster.ReadyAsync();
            }
        }
    });

    [Fact]
    public Task An_update_keeps_what_a_release_does_not_know() => ChangeAsync(
        register => register.As<Forgetful>().UpdateAsync(old => old! with { Name = "Bea" }), """{"Name":"Bea","Phone":"123"}""");

    [Fact]
    public Task A_new_property_has_its_default_in_older_values() => ChangeAsync(
        register => register.As<WithLanguage>().UpdateAsync(old => old!), """{"Name":"Ann","Phone":"123","Language":"en"}""");

    [Fact]
    public Task A_renamed_property_keeps_its_stored_name() => ChangeAsync(
        register => register.As<Renamed>().UpdateAsync(old => old! with { Mobile = $"0{old.Mobile}" }),
        """{"Name":"Ann","Phone":"0123"}""");

    [Fact]
    public Task A_property_of_another_type_is_written_beside_the_old_one() => ChangeAsync(
        register => register.As<WithPhones>().UpdateAsync(old => old! with { Phones = old.Phones ?? [old.Phone] }),
        """{"Name":"Ann","Phone":"123","Phones":["123"]}""");

    [Fact]
    public Task A_property_is_removed_on_purpose() => ChangeAsync(
        register => register.As<WithoutPhone>().UpdateAsync(old => old!), """{"Name":"Ann"}""");

    [Fact]
    public Task A_strict_type_refuses_the_update() => ChangeAsync(
        register => Assert.ThrowsAsync<FormatException>(() => register.As<Strict>().UpdateAsync(old => old!)), Stored);

    private static Action<IHostApplicationBuilder> Release<TCommand, TResult>(Func<StateMachine<TCommand, TResult>> create) =>
        app => app.Services.AddAkka("shop", akka => akka.WithPaxos(options =>
        {
            (options.Node, options.DataDirectory) = ("db1", "/var/lib/shop");
            options.Members = new Dictionary<string, string> { ["db1"] = "10.0.0.1:4053" };
            options.Setup = PaxosSetup.Empty.WithMachine("stock", create);
        }));

    private static Task ChangeAsync(Func<AnyRegister, Task> change, string expected) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await SimulatedCluster.StartAsync(nodes: 1);
        await cluster["a"].Registers.WriteAsync("ann", Encoding.UTF8.GetBytes(Stored));

        await change(new AnyRegister(cluster["a"]));

        Assert.Equal(expected, Encoding.UTF8.GetString((await cluster["a"].Registers.ReadAsync("ann"))!.Value.Span));
    });

    private sealed record AnyRegister(IPaxos Paxos)
    {
        public IRegister<T> As<T>() => Paxos.Register<T>("ann");
    }

    private sealed record WithLanguage(string Name, string Phone, string Language = "en");

    private sealed record Renamed(string Name, [property: JsonPropertyName("Phone")] string Mobile);

    private sealed record WithPhones(string Name, string Phone, string[]? Phones = null);

    [JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Skip)]
    private sealed record WithoutPhone(string Name);

    private sealed record Forgetful(string Name);

    [JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
    private sealed record Strict(string Name);
}
