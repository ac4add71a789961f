using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Cluster.Sharding;
using Akka.Hosting;
using Akka.Persistence;
using Akka.Remote.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Hosting;
using Paxos.TestKit.Clusters;
using Paxos.TestKit.Hosting;

namespace Paxos.TestKit.AkkaCluster.Tests;

public sealed class CartSpec
{
    [Fact]
    public Task No_confirmed_item_is_lost() => VirtualTime.RunAsync(seeds: 2, async () =>
    {
        await using var cluster = await HostedCluster.StartAsync(nodes: 3, AddShop);

        var load = await cluster.ExploreAsync(
            FaultKinds.All, TimeSpan.FromSeconds(100), (node, number) => AskAsync<Added>(node, cart: number % 5, new Add(number)));

        List<int> stored = [];
        for (var cart = 0; cart < 5; cart++)
            await cluster.UntilAsync(() => TryReadAsync(cart), $"cart {cart} answers");
        Assert.NotEmpty(load.Succeeded);
        foreach (var call in load.Succeeded)
            Assert.True(stored.Contains(call.Number), $"Item {call.Number} was confirmed, but is lost.");

        Task<T> AskAsync<T>(string node, int cart, object message) => ActorRegistry.For(cluster.System(node)).Get<Cart>()
            .Ask<T>(new ShardingEnvelope($"{cart}", message), TimeSpan.FromSeconds(5));

        // A shard may still be moving.
        async Task<bool> TryReadAsync(int cart) =>
            await Record.ExceptionAsync(async () => stored.AddRange(await AskAsync<int[]>("a", cart, "list"))) is null;
    });

    private static void AddShop(IHostApplicationBuilder app)
    {
        app.Configuration.AddJsonFile("appsettings.json", optional: true);
        var extractor = HashCodeMessageExtractor.Create(app.Configuration.GetValue("Shop:Shards", 10), _ => null);
        app.Services.AddAkka("shop", akka => akka
            .WithRemoting("10.0.0.1", 4053)
            .WithClustering()
            .WithShardRegion<Cart>("carts", id => Props.Create<Cart>(id), extractor, new() { StateStoreMode = StateStoreMode.DData }));
    }

    public sealed record Add(int Item);

    public sealed record Added(int Item);

    public sealed class Cart : ReceivePersistentActor
    {
        public Cart(string id)
        {
            PersistenceId = $"cart-{id}";
            List<int> items = [];
            Recover<Added>(added => items.Add(added.Item));
            Command<string>(_ => Sender.Tell(items.ToArray()));
            Command<Add>(add => Persist(new Added(add.Item), added =>
            {
                items.Add(added.Item);
                Sender.Tell(added);
            }));
        }

        public override string PersistenceId { get; }
    }
}
