using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Paxos.Actors;
using Paxos.Hosting;
using Paxos.TestKit.Clusters;
using Paxos.TestKit.Hosting;
using Paxos.TestKit.Tests.Changes.Old;

namespace Paxos.TestKit.Tests.PlantedBugs;

/// <summary>One run of the shop under random faults. All its features have load, whichever has the bug.</summary>
/// <param name="isOnClients">True: the shop runs on two apps that are not members.</param>
internal sealed class ShopRun(Bug bug, bool isOnClients = false)
{
    private const int Features = 6;

    private readonly Archive archive = new();
    private readonly List<string> deliveries = [], refusedSeats = [], tickets = [], revoked = [], wronglyValid = [];
    private SimulatedCluster cluster = null!;
    private int visitsBegun, visitsCounted;

    public async Task RunAsync()
    {
        await using var started = cluster = await HostedCluster.StartAsync(nodes: 3, AddMember);
        foreach (var name in isOnClients ? (string[])["x", "y"] : [])
            await cluster.StartAppAsync(name, app => AddClient(app, name));

        await cluster.ExploreAsync(FaultKinds.All, TimeSpan.FromSeconds(30), CallAsync, on: isOnClients ? ["x", "y"] : null);

        await CheckAsync(cluster["a"]);
    }

    private void AddMember(IHostApplicationBuilder app)
    {
        var setup = PaxosSetup.Empty.WithMachine("stock", () => new Stock());
        app.Services.AddPaxos().AddAkka("shop", akka => akka.WithPaxos(options => options.Setup = setup));
        if (!isOnClients)
            AddShop(app, app.Configuration["Paxos:Node"]!);
    }

    private void AddClient(IHostApplicationBuilder app, string name)
    {
        app.Services.AddPaxos().AddAkka("shop", akka => akka.WithPaxosClient(options => options.Contacts = ["db:4053"]));
        AddShop(app, name);
    }

    private void AddShop(IHostApplicationBuilder app, string name) =>
        app.Services.AddSingleton(new ShopOptions(bug, name)).AddSingleton(archive).AddSingleton<Shop>().AddHostedService<Reporter>();

    private async Task CallAsync(string node, int number)
    {
        var shop = cluster.ServicesOf(node).GetRequiredService<Shop>();
        switch (number % Features)
        {
            case 0:
                visitsBegun++;
                await shop.CountVisitAsync();
                visitsCounted++;
                break;
            case 1:
                deliveries.Add($"delivery-{number}");
                await shop.DeliverAsync(deliveries[^1]);
                break;
            case 2 when !await shop.BookAsync($"seats/{number}", "ann"):
                refusedSeats.Add($"seats/{number}");
                break;
            case 3:
                await shop.OrderAsync(number);
                break;
            case 4:
                tickets.Add(await shop.NextTicketAsync());
                break;
            case 5:
                if (revoked is [.., var last] && await shop.IsValidAsync(last))
                    wronglyValid.Add(last);
                await shop.RevokeAsync($"coupons/{number}");
                revoked.Add($"coupons/{number}");
                break;
        }
    }

    private async Task CheckAsync(PaxosExtension paxos)
    {
        var visits = (await paxos.Register<int>("visits").ReadAsync())?.Value ?? 0;
        Assert.True(visits >= visitsCounted && visits <= visitsBegun, $"{visitsCounted} visits were counted, but the counter is {visits}.");
        foreach (var delivery in deliveries)
        {
            var level = await paxos.StateMachine<StockCommand, Level>("stock").ApplyAsync(new Move(delivery, 0));
            Assert.True(level.Count <= 1, $"{delivery} is in stock twice.");
        }
        foreach (var seat in refusedSeats)
            Assert.True(await paxos.ReadDecisionAsync(seat) is null, $"{seat} was refused, but is booked.");
        var invoices = (await paxos.Registers.RangeAsync("invoices/", limit: 1000)).Items.Select(item => item.Key.Split('/')[1]);
        foreach (var order in (await paxos.Registers.RangeAsync("orders/", limit: 1000)).Items)
            Assert.True(invoices.Contains(order.Key.Split('/')[1]), $"{order.Key} has no invoice.");
        Assert.True(wronglyValid.Count == 0, $"{wronglyValid.FirstOrDefault()} was accepted after it was revoked.");
        foreach (var (ticket, count) in tickets.CountBy(ticket => ticket))
            Assert.True(count == 1, $"{ticket} was issued twice.");
        Assert.True(archive.Stale.Count == 0, archive.Stale.FirstOrDefault());
    }
}
