using System.Text;
using Akka.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Paxos.Actors.Registers;
using Paxos.Hosting;
using Paxos.TestKit.Clusters;
using Paxos.TestKit.Hosting;

namespace Paxos.TestKit.Tests.Flags;

/// <summary>Options whose two values one transaction sets to the same positive number.</summary>
internal sealed class Pair
{
    public int Left { get; set; }

    public int Right { get; set; }
}

/// <summary>An app that reads <see cref="Pair"/> in each way in which a host runs its code.</summary>
internal sealed class FlagApp
{
    public List<(string Reader, int Left, int Right)> Seen { get; } = [];

    public bool StartsConcurrently { get; init; }

    public bool ValidatesOnStart { get; init; } = true;

    /// <summary>Adds a node, or a client on a machine without a node.</summary>
    public static void AddPaxos(IHostApplicationBuilder app) => app.Services.AddPaxos().AddAkka("shop", akka => WithPaxos(app, akka));

    public static Task SetAsync(SimulatedCluster cluster, string key, string value) =>
        cluster["a"].Registers.WriteAsync(key, Encoding.UTF8.GetBytes(value));

    /// <summary>Returns when the configuration of node a has seen the write. It must have the prefix "app" without a section.</summary>
    public static async Task SetAndAwaitAsync(SimulatedCluster cluster, string key, string value)
    {
        var settings = cluster.ServicesOf("a").GetRequiredService<IConfiguration>();
        var mark = $"{settings["mark"]}x";
        await SetAsync(cluster, key, value);
        await SetAsync(cluster, "app/mark", mark);
        await cluster.UntilAsync(() => settings["mark"] == mark, "the write has arrived");
    }

    public static Task SetPairAsync(IRegisterStore store, int number) =>
        SetAllAsync(store, [("left", $"{number}"), ("right", $"{number}")]);

    public static Task SetAllAsync(IRegisterStore store, IEnumerable<(string Name, string Value)> writes) => store.TransactAsync(
        new RegisterTransaction { Then = [.. writes.Select(to => RegisterStep.Put($"app/{to.Name}", Encoding.UTF8.GetBytes(to.Value)))] });

    public static async Task<HealthReportEntry> HealthAsync(SimulatedCluster cluster, string name) =>
        (await cluster.ServicesOf(name).GetRequiredService<HealthCheckService>()
            .CheckHealthAsync(check => check.Name == "paxos.configuration")).Entries.Single().Value;

    public static Pair PairOf(SimulatedCluster cluster, string name) =>
        cluster.ServicesOf(name).GetRequiredService<IOptionsMonitor<Pair>>().CurrentValue;

    public void Configure(IHostApplicationBuilder app)
    {
        app.Services.AddSingleton(this).AddHostedService<Lifecycle>().AddHealthChecks();
        app.AddPaxosConfiguration("app/", "App");
        app.Services.AddPaxos().AddAkka("shop", (akka, services) => WithPaxos(app, akka)
            .AddStartup((_, _) => Note("actor", services.GetRequiredService<IOptions<Pair>>().Value)));
        var options = app.Services.AddOptions<Pair>().BindConfiguration("App").Validate(pair => pair.Left > 0, "Left is missing.");
        if (ValidatesOnStart)
            options.ValidateOnStart();
        app.Services.AddHostedService<Worker>().Configure<HostOptions>(host => host.ServicesStartConcurrently = StartsConcurrently);
    }

    public void Note(string reader, Pair pair) => Seen.Add((reader, pair.Left, pair.Right));

    private static AkkaConfigurationBuilder WithPaxos(IHostApplicationBuilder app, AkkaConfigurationBuilder akka) =>
        (app.Configuration["Paxos:Node"] is { } node
            ? akka.WithPaxos(options => options.Node = node)
            : akka.WithPaxosClient(options => options.Contacts = ["10.0.0.1:4053"])).WithPaxosReadinessCheck();

    private sealed class Worker : BackgroundService
    {
        public Worker(FlagApp app, IOptions<Pair> frozen, IOptionsMonitor<Pair> monitor)
        {
            app.Note("constructor", frozen.Value);
            monitor.OnChange(pair => app.Note("change", pair));
        }

        protected override Task ExecuteAsync(CancellationToken stoppingToken) => Task.CompletedTask;
    }

    private sealed class Lifecycle(FlagApp app, IOptionsMonitor<Pair> monitor) : IHostedLifecycleService
    {
        public Task StartingAsync(CancellationToken cancellationToken)
        {
            app.Note("starting", monitor.CurrentValue);
            return Task.CompletedTask;
        }

        public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
