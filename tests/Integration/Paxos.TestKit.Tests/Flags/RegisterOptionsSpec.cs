using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Paxos.Hosting;
using Paxos.TestKit.Clusters;
using Paxos.TestKit.Hosting;

namespace Paxos.TestKit.Tests.Flags;

[Trait("Tier", "ci")]
public sealed class RegisterOptionsSpec
{
    [Theory]
    [InlineData("yes", 4, "The register 'app/left' is bad.*Failed to convert")]
    [InlineData("-1", 3, "Pair keep their last valid values. Left is negative")]
    public Task A_bad_register_keeps_its_value_and_invalid_options_keep_their_object(string value, int right, string problem) =>
        VirtualTime.RunAsync(async () =>
        {
            await using var cluster = await HostedCluster.StartAsync(nodes: 1, Configure);
            await FlagApp.SetPairAsync(cluster["a"].Registers, 3);
            await FlagApp.SetAndAwaitAsync(cluster, "app/left", value);
            await FlagApp.SetAndAwaitAsync(cluster, "app/right", "4");

            AssertPair(cluster, 3, right);
            Assert.Matches(problem, $"{Assert.Single(cluster.LogOf("a").OfType<Akka.Event.Error>()).Message}");
            Assert.Matches(problem, Assert.Single(cluster["a"].Status.Notices));
            Assert.Equal(HealthStatus.Degraded, (await FlagApp.HealthAsync(cluster, "a")).Status);

            await FlagApp.SetAndAwaitAsync(cluster, "app/left", "5");
            AssertPair(cluster, 5, 4);
            Assert.Empty(cluster["a"].Status.Notices);
            Assert.Equal(HealthStatus.Healthy, (await FlagApp.HealthAsync(cluster, "a")).Status);
        });

    [Theory]
    [InlineData("left=x,right=2", 1, 1)]
    [InlineData("left=x,right=2 left=3", 3, 2)]
    [InlineData("left=x,right=2 left=y", 1, 1)]
    [InlineData("left=x,right=2 left=y left=3", 3, 2)]
    [InlineData("left=x,right=2 right=3", 1, 3)]
    [InlineData("left=x,right=y left=3", 3, 1)]
    [InlineData("left=x,right=2 left=3,right=y", 1, 1)]
    public Task The_registers_of_a_transaction_count_together(string transactions, int left, int right) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await HostedCluster.StartAsync(nodes: 1, Configure);
        await FlagApp.SetPairAsync(cluster["a"].Registers, 1);

        foreach (var writes in transactions.Split(' '))
            await FlagApp.SetAllAsync(cluster["a"].Registers, writes.Split(',').Select(write => (write[..^2], write[^1..])));

        await FlagApp.SetAndAwaitAsync(cluster, "app/later", "1");
        AssertPair(cluster, left, right);
    });

    [Fact]
    public Task Options_that_nobody_asks_for_keep_their_newest_valid_values() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await HostedCluster.StartAsync(nodes: 1, FlagApp.AddPaxos);
        var services = await cluster.StartAppAsync("client", app => Configure(app, validatesOnStart: false));

        await Task.WhenAll(((string[])["1", "2", "-1"]).Select(value => FlagApp.SetAsync(cluster, "app/left", value)));

        await cluster.UntilAsync(() => services.GetRequiredService<IConfiguration>()["left"] == "-1", "the invalid value has arrived");
        Assert.Equal(2, FlagApp.PairOf(cluster, "client").Left);
    });

    [Fact]
    public Task A_change_binds_only_the_changed_item() => VirtualTime.RunAsync(async () =>
    {
        Counted.Created = 0;
        await using var cluster = await HostedCluster.StartAsync(nodes: 1, app =>
        {
            FlagApp.AddPaxos(app.AddPaxosConfiguration("app"));
            app.Services.AddOptions<Dictionary<string, Counted>>().BindConfiguration("items");
        });
        await FlagApp.SetAllAsync(cluster["a"].Registers, Enumerable.Range(0, 100).Select(item => ($"items/{item}/size", "1")));
        await FlagApp.SetAndAwaitAsync(cluster, "app/later", "1");
        Assert.InRange(Interlocked.Exchange(ref Counted.Created, 0), 100, 200);

        await FlagApp.SetAndAwaitAsync(cluster, "app/items/7/size", "2");
        await FlagApp.SetAndAwaitAsync(cluster, "app/items/8/size", "bad");

        Assert.InRange(Counted.Created, 2, 10);
    });

    [Fact]
    public Task Options_have_none_of_a_transaction_that_arrives_while_they_are_bound() => VirtualTime.RunAsync(async () =>
    {
        using var barrier = new Barrier(2);
        var runs = 0;
        await using var cluster = await HostedCluster.StartAsync(nodes: 1, app =>
        {
            Configure(app);
            app.Services.AddOptions<Pair>("slow").Configure<IServiceProvider>((pair, services) =>
            {
                pair.Left = app.Configuration.GetValue<int>("left");
                if (Interlocked.Increment(ref runs) == 1)
                {
                    barrier.SignalAndWait();
                    barrier.SignalAndWait();
                }
                pair.Right = services.GetRequiredService<IOptionsFactory<Pair>>().Create(Options.DefaultName).Right;
            });
        });
        await SetPairAsync(1);
        var factory = cluster.ServicesOf("a").GetRequiredService<IOptionsFactory<Pair>>();
        Pair? bound = null;
        var binder = new Thread(() => bound = factory.Create("slow")) { IsBackground = true };
        binder.UnsafeStart();
        barrier.SignalAndWait();
        await SetPairAsync(2);
        barrier.SignalAndWait();
        binder.Join();
        Assert.Equal((1, 1), (bound!.Left, bound.Right));

        async Task SetPairAsync(int number)
        {
            await FlagApp.SetPairAsync(cluster["a"].Registers, number);
            await cluster.UntilAsync(() => FlagApp.PairOf(cluster, "a").Right == number, "the transaction has arrived");
        }
    });

    private static void AssertPair(SimulatedCluster cluster, int left, int right)
    {
        using var scope = cluster.ServicesOf("a").CreateScope();
        Pair[] all = [FlagApp.PairOf(cluster, "a"), scope.ServiceProvider.GetRequiredService<IOptionsSnapshot<Pair>>().Value];
        Assert.All(all, pair => Assert.Equal((left, right), (pair.Left, pair.Right)));
    }

    private static void Configure(IHostApplicationBuilder app) => Configure(app, validatesOnStart: true);

    private static void Configure(IHostApplicationBuilder app, bool validatesOnStart)
    {
        FlagApp.AddPaxos(app.AddPaxosConfiguration("app"));
        app.Services.AddHealthChecks();
        var options = app.Services.AddOptions<Pair>().Bind(app.Configuration).Validate(pair => pair.Left >= 0, "Left is negative.");
        if (validatesOnStart)
            options.ValidateOnStart();
    }

    private sealed class Counted
    {
        public static int Created;

        public Counted() => Created++;

        public int Size { get; set; }
    }
}
