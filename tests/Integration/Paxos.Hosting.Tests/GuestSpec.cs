using System.Net;
using System.Net.Sockets;
using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Cluster.Sharding;
using Akka.Event;
using Akka.Hosting;
using Akka.Remote;
using Akka.Remote.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Paxos.Actors;
using Paxos.Actors.Exceptions;
using AkkaCluster = Akka.Cluster.Cluster;

namespace Paxos.Hosting.Tests;

/// <summary>Adding Paxos does not harm the app.</summary>
public sealed class GuestSpec : IAsyncLifetime
{
    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(60);

    private readonly TemporaryDirectory directory = new();
    private readonly int[] ports = FreePorts.Take(2);
    private readonly List<IHost> apps = [];

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(apps.Select(app => app.StopAsync(Ct)));
        apps.ForEach(app => app.Dispose());
        directory.Dispose();
    }

    [Fact]
    public void The_docs_list_each_setting_of_Akka_that_is_changed_for_the_whole_app() => Assert.Equal(
        [
            "actor.deployment",
            "coordinated-shutdown.phases.actor-system-terminate.depends-on",
            "coordinated-shutdown.phases.before-service-unbind.depends-on",
            "coordinated-shutdown.phases.paxos-app-actors.depends-on",
            "coordinated-shutdown.phases.paxos-app-actors.timeout",
            "coordinated-shutdown.phases.paxos-earlier-services.depends-on",
            "coordinated-shutdown.phases.paxos-earlier-services.timeout",
            "coordinated-shutdown.phases.paxos-later-services.timeout",
            "coordinated-shutdown.phases.paxos-releases.depends-on",
            "coordinated-shutdown.phases.paxos-releases.timeout",
            "remote.default-remote-dispatcher.executor",
            "remote.dot-netty.tcp.maximum-frame-size",
            "remote.dot-netty.tcp.receive-buffer-size",
            "remote.dot-netty.tcp.send-buffer-size",
            "remote.dot-netty.tcp.tcp-reuse-addr",
            "remote.dot-netty.tcp.transport-class",
            "remote.log-remote-lifecycle-events",
            "remote.retry-gate-closed-for",
            "remote.transport-failure-detector.heartbeat-interval",
            "scheduler.implementation",
        ],
        Settings(PaxosExtension.RemotingConfig().GetConfig("akka").Root, "").Order(StringComparer.Ordinal));

    [Fact]
    public async Task Only_the_actors_of_Paxos_use_its_dispatcher_and_the_app_keeps_its_deployments()
    {
        var system = await StartAsync(akka => WithNode(akka.AddHocon("""akka.actor.deployment."/pinned".dispatcher = akka.io.pinned-dispatcher""", HoconAddMode.Prepend)));
        await PaxosExtension.For(system).ReadyAsync(Ct);
        var own = system.ActorOf(Props.Create(() => new Echo()), "own");
        var pinned = system.ActorOf(Props.Create(() => new Echo()), "pinned");

        Assert.Equal("akka.actor.default-dispatcher", await own.Ask<string>("dispatcher", Bound, Ct));
        Assert.Equal("akka.io.pinned-dispatcher", await pinned.Ask<string>("dispatcher", Bound, Ct));
        var ours = Tree(((ExtendedActorSystem)system).Guardian).Skip(1).Except([own, pinned]).OfType<LocalActorRef>().ToList();
        Assert.Contains(ours, actor => actor.Path.Elements.Count > 3);
        string[] waitForDisk = ["/user/paxos/roles/learner", "/user/paxos/scrub", "/user/paxos/files"];
        Assert.All(ours, actor => Assert.Equal(
            waitForDisk.Contains(actor.Path.ToStringWithoutAddress()) ? "paxos.journal-dispatcher" : "paxos-dispatcher",
            actor.Cell.Dispatcher.Id));
    }

    [Fact]
    [Trait("Tier", "ci")]
    public async Task A_quiet_connection_to_a_system_without_Paxos_stays_open()
    {
        var node = await StartAsync(WithNode);
        var plain = await StartAsync(akka => akka.WithRemoting("127.0.0.1", ports[1]));
        var breaks = Breaks(node);
        plain.ActorOf(Props.Create(() => new Echo()), "echo");
        var echo = node.ActorSelection($"akka.tcp://orders@127.0.0.1:{ports[1]}/user/echo");

        Assert.Equal("before", await echo.Ask<string>("before", Bound, Ct));
        // Two of the plain system's heartbeats, which come every 4 s.
        await Task.Delay(TimeSpan.FromSeconds(9), Ct);
        Assert.Equal("after", await echo.Ask<string>("after", Bound, Ct));
        Assert.Empty(breaks);
    }

    [Fact]
    [Trait("Tier", "ci")]
    public async Task Shards_work_in_an_Akka_cluster_with_a_system_without_Paxos()
    {
        var node = await StartAsync(akka => WithShards(WithNode(akka)));
        var plain = await StartAsync(akka => WithShards(akka.WithRemoting("127.0.0.1", ports[1])));
        var breaks = Breaks(node);
        await Task.WhenAll(new[] { node, plain }.Select(UpAsync)).WaitAsync(Bound, Ct);
        await PaxosExtension.For(node).ReadyAsync(Ct);

        HashSet<string> hosts = [];
        for (var entity = 0; entity < 20 || hosts.Count < 2; entity++)
        {
            var answers = await Task.WhenAll(new[] { node, plain }.Select(system =>
                ActorRegistry.For(system).Get<Echo>().Ask<string>(new ShardingEnvelope($"{entity}", "address"), Bound, Ct)));
            hosts.Add(Assert.Single(answers.Distinct()));
            await PaxosExtension.For(node).Register<string>($"{entity}").WriteAsync(answers[0], Ct);
            Assert.True(entity < 1000, "all shards are on one system");
        }
        Assert.Empty(breaks);

        AkkaConfigurationBuilder WithShards(AkkaConfigurationBuilder akka) => akka
            .WithClustering(new ClusterOptions { SeedNodes = [$"akka.tcp://orders@127.0.0.1:{ports[0]}"], MinimumNumberOfMembers = 2 })
            .WithShardRegion<Echo>("echoes", _ => Props.Create(() => new Echo()), HashCodeMessageExtractor.Create(1000, _ => null), new ShardOptions());

        static Task UpAsync(ActorSystem system)
        {
            var up = new TaskCompletionSource();
            AkkaCluster.Get(system).RegisterOnMemberUp(up.SetResult);
            return up.Task;
        }
    }

    [Theory]
    [InlineData("paxos.node = \"\"", "paxos.node is not set")]
    [InlineData("paxos.operation-timeout = soon", "paxos.operation-timeout")]
    [InlineData("paxos.members.b.address = nowhere", "paxos.members.b.address")]
    [InlineData("akka.remote.dot-netty.tcp.maximum-frame-size = 64000b", "maximum-frame-size")]
    [InlineData("akka.remote.artery.enabled = on", "akka.remote.artery.enabled is on")]
    [InlineData("akka.remote.dot-netty.tcp { hostname = \"0.0.0.0\", public-hostname = \"127.0.0.1\" }", "Everyone who reaches 0.0.0.0")]
    public async Task A_wrong_setting_is_reported_before_remoting_opens_its_port(string setting, string says)
    {
        // An attempt to open the port would fail with another error.
        using var taken = new TcpListener(IPAddress.Loopback, ports[0]);
        taken.Start();
        var wrong = await Assert.ThrowsAsync<PaxosConfigurationException>(() => StartAsync(akka => WithNode(akka).AddHocon(setting, HoconAddMode.Prepend)));
        Assert.Contains(says, wrong.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("nowhere", 5, "paxos.client.contacts")]
    [InlineData("127.0.0.1:1", -5, "paxos.client.operation-timeout")]
    public async Task A_wrong_option_of_a_client_is_reported_before_remoting_opens_its_port(string contact, int seconds, string says)
    {
        using var taken = FreePorts.Listen();
        var options = new PaxosClientOptions { Contacts = [contact], OperationTimeout = TimeSpan.FromSeconds(seconds) };
        var wrong = await Assert.ThrowsAsync<PaxosConfigurationException>(
            () => StartAsync(akka => akka.WithRemoting("127.0.0.1", taken.Port).WithPaxosClient(options)));
        Assert.Contains(says, wrong.Message, StringComparison.Ordinal);
    }

    private static IEnumerable<string> Settings(Akka.Configuration.Hocon.HoconValue value, string path) => value.IsObject() && path != "actor.deployment"
        ? value.GetObject().Items.SelectMany(item => Settings(item.Value, path.Length == 0 ? item.Key : $"{path}.{item.Key}"))
        : [path];

    private static IEnumerable<IActorRef> Tree(IActorRef actor) => [actor, .. ((ActorRefWithCell)actor).Children.SelectMany(Tree)];

    private static List<object> Breaks(ActorSystem system)
    {
        List<object> breaks = [];
        system.EventStream.Subscribe<DisassociatedEvent>(system.ActorOf(Props.Create(() => new Collector(breaks))));
        return breaks;
    }

    private AkkaConfigurationBuilder WithNode(AkkaConfigurationBuilder akka) => akka.WithPaxos(options =>
    {
        options.Node = "a";
        options.Members = new Dictionary<string, string> { ["a"] = $"127.0.0.1:{ports[0]}" };
        options.Bootstrap = true;
        options.DataDirectory = directory.Path;
        options.OperationTimeout = Bound;
    });

    private async Task<ActorSystem> StartAsync(Func<AkkaConfigurationBuilder, AkkaConfigurationBuilder> configure)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddAkka("orders", akka => configure(akka.AddHocon("akka.loglevel = ERROR", HoconAddMode.Prepend)));
        var app = builder.Build();
        apps.Add(app);
        await app.StartAsync(Ct);
        return app.Services.GetRequiredService<ActorSystem>();
    }

    private sealed class Collector(List<object> all) : UntypedActor
    {
        protected override void OnReceive(object message) => all.Add(message);
    }

    private sealed class Echo : UntypedActor
    {
        protected override void OnReceive(object message) => Sender.Tell(message switch
        {
            "dispatcher" => Context.Dispatcher.Id,
            "address" => $"{((ExtendedActorSystem)Context.System).Provider.DefaultAddress}",
            _ => message,
        });
    }
}
