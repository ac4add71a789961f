using System.Globalization;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Paxos.Hosting;
using Paxos.TestKit.Clusters;
using Paxos.TestKit.Hosting;

namespace Paxos.TestKit.Tests.Flags;

[Trait("Tier", "ci")]
public sealed class RegisterOptionsSpec
{
    private int creations;

    [Theory]
    [InlineData("yes", "Failed to convert")]
    [InlineData("-1", "Left is negative")]
    public Task Options_keep_their_last_good_values(string value, string cause) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await HostedCluster.StartAsync(nodes: 1, Configure);
        await FlagApp.SetPairAsync(cluster["a"].Registers, 3);
        await FlagApp.SetAndAwaitAsync(cluster, "app/left", value);
        AssertPair(cluster, 3, 3);
        await FlagApp.SetAndAwaitAsync(cluster, "app/right", "4");
        AssertPair(cluster, 3, 3);
        Assert.Matches($"Pair keep their last good values.* of 'app/left'\\. .*{cause}", Assert.Single(LinesOf(cluster)));

        await FlagApp.SetAndAwaitAsync(cluster, "app/left", "5");
        AssertPair(cluster, 5, 4);
        await FlagApp.SetAndAwaitAsync(cluster, "app/left", value);
        AssertPair(cluster, 5, 4);
        Assert.Equal(2, LinesOf(cluster).Count());
    });

    [Theory]
    [InlineData("yes", "2", 0, 2, "'app/left'", false)]
    [InlineData("yes", "2", 0, 2, "'app/left'", true)]
    [InlineData("1", "no", 1, 0, "'app/right'", false)]
    [InlineData("yes", "no", 0, 0, "'app/left', 'app/right'", false)]
    public Task An_app_starts_without_the_registers_that_do_not_bind(
        string left, string right, int boundLeft, int boundRight, string omitted, bool parses) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await HostedCluster.StartAsync(nodes: 1, FlagApp.AddPaxos);
        await FlagApp.SetAsync(cluster, "app/left", left);
        await FlagApp.SetAsync(cluster, "app/right", right);
        await cluster.DeployAsync("a", app =>
        {
            if (parses)
                app.Services.Configure<Pair>(_ => Array.ConvertAll([app.Configuration["left"], app.Configuration["right"]], Parse));
            Configure(app);
        });
        await cluster.ReadyAsync();
        AssertPair(cluster, boundLeft, boundRight);
        var before = creations;
        AssertPair(cluster, boundLeft, boundRight);
        Assert.InRange(creations - before, 1, 2);
        Assert.Contains($"do not bind: {omitted}. ", Assert.Single(LinesOf(cluster)), StringComparison.Ordinal);

        await FlagApp.SetPairAsync(cluster["a"].Registers, 6);
        await cluster.UntilAsync(() => FlagApp.PairOf(cluster, "a") is { Left: 6, Right: 6 }, "the correction has arrived");

        static int Parse(string? text) => int.Parse(text ?? "0", CultureInfo.InvariantCulture);
    });

    [Fact]
    public Task Options_have_none_of_a_transaction_that_arrives_while_they_are_bound() => VirtualTime.RunAsync(async () =>
    {
        using var barrier = new Barrier(2);
        await using var cluster = await HostedCluster.StartAsync(nodes: 1, app =>
        {
            Configure(app);
            app.Services.AddOptions<Pair>("slow").Configure<IServiceProvider>((pair, services) =>
            {
                pair.Left = app.Configuration.GetValue<int>("left");
                barrier.SignalAndWait();
                barrier.SignalAndWait();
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

    private static IEnumerable<string> LinesOf(SimulatedCluster cluster) =>
        cluster.LogOf("a").Select(line => $"{line.Message}").Where(line => line.Contains("The options Pair", StringComparison.Ordinal));

    private static void AssertPair(SimulatedCluster cluster, int left, int right)
    {
        using var scope = cluster.ServicesOf("a").CreateScope();
        Pair[] all = [FlagApp.PairOf(cluster, "a"), scope.ServiceProvider.GetRequiredService<IOptionsSnapshot<Pair>>().Value];
        Assert.All(all, pair => Assert.Equal((left, right), (pair.Left, pair.Right)));
    }

    private void Configure(IHostApplicationBuilder app)
    {
        FlagApp.AddPaxos(app.AddPaxosConfiguration("app"));
        app.Services.AddOptions<Pair>().Configure(_ => creations++).Bind(app.Configuration)
            .Validate(pair => pair.Left >= 0, "Left is negative.").ValidateOnStart();
    }
}
