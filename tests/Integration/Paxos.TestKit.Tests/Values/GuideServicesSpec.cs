using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Hosting;
using Akka.Streams;
using Akka.Streams.Dsl;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Partitions;
using Paxos.Actors;
using Paxos.Actors.Messaging;
using Paxos.Actors.Registers;
using Paxos.Actors.StateMachines;
using Paxos.Coordination;
using Paxos.Coordination.Messaging;
using Paxos.Hosting;
using Paxos.Protocol.Log;
using Paxos.TestKit.Clusters;
using Paxos.TestKit.Hosting;
using Paxos.TestKit.Tests.Classic;

namespace Paxos.TestKit.Tests.Values;

/// <summary>The examples of the guides that run for long outlast an unreadable value and an outage.</summary>
public sealed class GuideServicesSpec
{
    private static readonly byte[] NoText = [0xC3, 0x28];
    private static readonly TimeSpan Long = TimeSpan.FromSeconds(40);

    [Theory]
    [InlineData("hosting.md", "LampService.cs", "sealed class")]
    [InlineData("actors.md", "Lamp.cs", "sealed class")]
    [InlineData("registers.md", "Announcer.cs", "async Task")]
    public void The_guide_shows_the_tested_code(string page, string file, string start)
    {
        var code = File.ReadAllText(Path.Combine(Repository.Root, "tests", "Integration", "Paxos.TestKit.Tests", "Values", file));
        var shown = File.ReadAllText(Path.Combine(Repository.Root, "docs", "guide", page));
        Assert.Contains(Words(code[code.IndexOf(start, StringComparison.Ordinal)..]).TrimEnd('}'), Words(shown), StringComparison.Ordinal);

        static string Words(string text) => string.Concat(text.Where(each => !char.IsWhiteSpace(each)));
    }

    [Fact]
    public Task The_hosted_service_of_a_member_goes_on() => RunServiceAsync("a");

    [Fact]
    [Trait("Tier", "ci")]
    public Task The_hosted_service_of_a_client_goes_on() => RunServiceAsync("app");

    [Theory]
    [Trait("Tier", "ci")]
    [InlineData("a")]
    [InlineData("app")]
    public Task The_lamp_actor_goes_on(string process) => RunAsync(process, async (cluster, paxos, system) =>
    {
        var incidents = new Incidents();
        var lamp = incidents.Supervise(system, Props.Create<Lamp>(system.ActorOf(PaxosGateway.Props(paxos))), "lamp");
        await PrintsAsync(cluster, "absent");

        await cluster["b"].Registers.WriteAsync("lamp", NoText);
        await SkipsAsync(cluster, process, "lamp");
        await OutageAsync(cluster, process);

        await lamp.Ask<ulong>("on");
        await PrintsAsync(cluster, "on");
        Assert.Single(Console.Lines, "absent");
        Assert.Empty(incidents.Restarts);
    });

    [Theory]
    [Trait("Tier", "ci")]
    [InlineData("a")]
    [InlineData("app")]
    public Task The_partitions_app_goes_on(string process) => RunAsync(process, async (cluster, paxos, system) =>
    {
        var (incidents, gateway) = (new Incidents(), system.ActorOf(CoordinationGateway.Props(paxos)));
        using var output = new StringWriter();
        incidents.Supervise(system, Props.Create<Assigner>(gateway, "a"), "assigner");
        incidents.Supervise(system, Props.Create<Worker>(gateway, "a", output), "worker");
        await HasAsync("0 1 2 3 4 5");

        await cluster["b"].Registers.WriteAsync("plan", NoText);
        await SkipsAsync(cluster, process, "plan");
        Assert.DoesNotContain("nothing", $"{output}", StringComparison.Ordinal);
        await cluster["b"].Registers.WriteAsync("workers/b", NoText);
        await HasAsync("0 2 4");
        await OutageAsync(cluster, process);

        Assert.Contains("a has nothing", $"{output}", StringComparison.Ordinal);
        await cluster["b"].Registers.WriteAsync("workers/c", "up"u8.ToArray());
        await HasAsync("0 3");
        Assert.Empty(incidents.Restarts);
        Assert.Empty(incidents.Unhandled);

        Task HasAsync(string partitions) => cluster.UntilAsync(
            () => $"{output}".TrimEnd().EndsWith($"a has {partitions}", StringComparison.Ordinal), $"a has {partitions}", Long);
    });

    [Theory]
    [Trait("Tier", "ci")]
    [InlineData("a")]
    [InlineData("app")]
    public Task The_announcer_the_view_the_stream_and_the_observer_go_on(string process) =>
        RunAsync(process, async (cluster, paxos, system) =>
        {
            using var stopping = new CancellationTokenSource();
            var announcing = new Announcer(paxos).AnnounceAsync("1", "here", stopping.Token);
            await using var carts = await paxos.Registers.OpenViewAsync<string>("services/cart/");
            var streaming = Source.From(() => paxos.Registers.WatchBatchesAsync("services/", isPrefix: true))
                .RunForeach(_ => { }, system.Materializer());
            var observing = paxos.Election("boss").ObserveAsync(stopping.Token).FirstAsync(leader => leader is not null).AsTask();
            await cluster["b"].Registers.WriteAsync("services/cart/2", NoText);
            var before = await carts.WaitUntilAsync(state => state is { Items.Count: 1, Unreadable.Count: 1 });

            await OutageAsync(cluster, process);

            await carts.WaitUntilAsync(state => state.Items.Values.Any(item => item.Version > before.Revision));
            await using var leadership = await cluster["b"].Election("boss").CampaignAsync("b");
            Assert.Equal("b", (await observing)!.Value);
            Assert.False(announcing.IsCompleted || streaming.IsCompleted);
            await stopping.CancelAsync();
            await announcing;
        });

    [Fact]
    [Trait("Tier", "ci")]
    public Task The_report_writer_outlasts_an_outage() => RunAsync("a", async (cluster, _, system) =>
    {
        var (incidents, store) = (new Incidents(), new Clusters.ReportStore());
        incidents.Supervise(system, Props.Create<Clusters.FencedReportWriter>("a", store, cluster.ClockOf("a")), "writer");
        await cluster.UntilAsync(() => store.Author == "a", "a writes");

        await OutageAsync(cluster, "a");

        cluster.System("b").ActorOf(Props.Create<Clusters.FencedReportWriter>("b", store, cluster.ClockOf("b")));
        await cluster.UntilAsync(() => store.Author == "b", "b takes over", Long);
        Assert.Empty(incidents.Restarts);
        Assert.False(system.WhenTerminated.IsCompleted);
    });

    [Theory]
    [Trait("Tier", "ci")]
    [InlineData("a")]
    [InlineData("app")]
    public Task The_watch_of_a_state_machine_goes_on(string process) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await SimulatedCluster.StartAsync(setup: PaxosSetup.Empty.WithMachine("stock", () => new TeaStock()));
        IPaxos paxos = process == "app" ? cluster.StartApp() : cluster[process];
        var watching = paxos.StateMachine<int, int>("stock").WatchAsync("tea")
            .FirstAsync(change => change is { IsReset: false, Notification: 5 }).AsTask();
        await cluster["b"].StateMachine<int, int>("stock").ApplyAsync(2);

        await OutageAsync(cluster, process);
        await VirtualTime.DelayAsync(Long);

        Assert.False(watching.IsCompleted);
        await cluster["b"].StateMachine<int, int>("stock").ApplyAsync(3);
        await watching;
    });

    // A service that throws ends its host, and that fails the run.
    private static Task RunServiceAsync(string process) => VirtualTime.RunAsync(async () =>
    {
        Console.Lines.Clear();
        await using var cluster = await HostedCluster.StartAsync(nodes: 3, app => AddNode(app));
        await cluster["b"].Registers.WriteAsync("lamp", NoText);
        await (process == "app" ? cluster.StartAppAsync(process, AddClient) : cluster.DeployAsync(process, AddMember));
        await SkipsAsync(cluster, process, "lamp");

        await OutageAsync(cluster, process);

        await cluster["b"].Register<string>("lamp").WriteAsync("on");
        await PrintsAsync(cluster, "on since version");
        Assert.DoesNotContain("absent", Console.Lines);

        static void AddClient(IHostApplicationBuilder app) => app.Services.AddPaxos()
            .AddAkka("shop", akka => akka.WithPaxosClient(options => options.Contacts = ["10.0.0.1:4053"]))
            .AddHostedService<LampService>();

        static void AddMember(IHostApplicationBuilder app) => AddNode(app).AddHostedService<LampService>();

        static IServiceCollection AddNode(IHostApplicationBuilder app) => app.Services.AddPaxos().AddAkka(
            "shop", akka => akka.WithPaxos(options =>
            {
                (options.Node, options.DataDirectory) = ("db1", "/var/lib/shop");
                options.Members = new Dictionary<string, string> { ["db1"] = "10.0.0.1:4053" };
            }));
    });

    private static Task RunAsync(string process, Func<SimulatedCluster, IPaxos, ActorSystem, Task> test) => VirtualTime.RunAsync(async () =>
    {
        Console.Lines.Clear();
        await using var cluster = await SimulatedCluster.StartAsync(nodes: 3);
        IPaxos paxos = process == "app" ? cluster.StartApp() : cluster[process];
        await test(cluster, paxos, cluster.System(process));
    });

    // All other nodes are down for longer than any session or lease lasts.
    private static async Task OutageAsync(SimulatedCluster cluster, string survivor)
    {
        var others = cluster.Names.Where(node => node != survivor).ToList();
        foreach (var node in others)
            await cluster.CrashAsync(node);
        await VirtualTime.DelayAsync(Long);
        foreach (var node in others)
            cluster.Start(node);
        await cluster.ReadyAsync();
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(5));
    }

    private static Task SkipsAsync(SimulatedCluster cluster, string process, string key) => cluster.UntilAsync(
        () => cluster.LogOf(process).Any(line => $"{line.Message}".Contains($"'{key}' is unreadable", StringComparison.Ordinal)),
        "the log has the unreadable value");

    private static Task PrintsAsync(SimulatedCluster cluster, string start) =>
        cluster.UntilAsync(() => Console.Lines.Any(line => line.StartsWith(start, StringComparison.Ordinal)), $"'{start}' is printed");

    private sealed class TeaStock() : StateMachine<int, int, int>(0)
    {
        public override int Apply(int command, in Context context)
        {
            State += command;
            Notify("tea", State);
            return State;
        }
    }
}

/// <summary>Takes the place of <see cref="System.Console"/> for the examples in this namespace.</summary>
internal static class Console
{
    public static ConcurrentQueue<string> Lines { get; } = [];

    public static void WriteLine(string line) => Lines.Enqueue(line);
}
