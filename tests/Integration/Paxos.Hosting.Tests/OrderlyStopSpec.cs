using Akka.Actor;
using Akka.Actor.Dsl;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Paxos.Actors;
using Paxos.Actors.Messaging;
using Paxos.Coordination;
using Paxos.Coordination.Messaging;

namespace Paxos.Hosting.Tests;

/// <summary>An app that stops can release its locks and sessions, and Paxos releases nothing for it.</summary>
public sealed class OrderlyStopSpec : IAsyncLifetime
{
    private const string Patient = "akka.coordinated-shutdown.phases.paxos-releases.timeout = 60s";

    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(60);
    private static readonly LockOptions Long = new() { Timeout = TimeSpan.FromHours(1) };

    private readonly TemporaryDirectory directory = new();
    private readonly string address = $"127.0.0.1:{FreePorts.Take(1)[0]}";
    private readonly List<IHost> apps = [];

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(apps.Select(app => app.StopAsync(Ct)));
        apps.ForEach(app => app.Dispose());
        directory.Dispose();
    }

    [Theory]
    [InlineData("host", false)]
    [InlineData("host", true)]
    [InlineData("host concurrently", false)]
    [InlineData("actor system", false)]
    [InlineData("actor system", true)]
    [InlineData("host", true, true)]
    [InlineData("actor system", false, true)]
    public async Task Services_and_actors_stop_in_their_order_and_release_what_they_hold(string first, bool isClient, bool isGated = false)
    {
        var member = isClient ? await StartAsync(Build(isClient: false)) : null;
        List<string> stopped = [];
        var app = Build(isClient, Patient, services =>
        {
            services.Insert(0, ServiceDescriptor.Singleton<IHostedService>(provider => new Holder(provider, "earlier", stopped)));
            services.AddSingleton<IHostedService>(provider => new Holder(provider, "later", stopped));
            services.Configure<HostOptions>(host => host.ServicesStopConcurrently = first == "host concurrently");
        }, isGated);
        var paxos = await StartAsync(app);
        var system = app.Services.GetRequiredService<ActorSystem>();
        var held = await paxos.Lock("actor", Long).AcquireAsync(Ct);
        var gateway = app.Services.GetRequiredService<IRequiredActor<PaxosGateway>>().ActorRef;
        system.ActorOf(Props.Create(() => new HoldingActor(held, gateway, stopped)));
        await Task.WhenAll(app.Services.GetServices<IHostedService>().OfType<Holder>().Select(it => it.Holds.Task)).WaitAsync(Bound, Ct);
        Assert.Equal(3, (await paxos.ListLocksAsync(ct: Ct)).Items.Count);
        var coordination = app.Services.GetRequiredService<IRequiredActor<CoordinationGateway>>();
        var granted = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var holder = system.ActorOf(actor => actor.Receive<Granted>((_, _) => granted.TrySetResult()));
        coordination.ActorRef.Tell(new AcquireLock("by message", holder) { Options = Long }, ActorRefs.Nobody);
        await granted.Task.WaitAsync(Bound, Ct);

        var running = app.WaitForShutdownAsync(Ct);
        if (first == "actor system")
            await system.Terminate();
        else
            app.Services.GetRequiredService<IHostApplicationLifetime>().StopApplication();
        await running.WaitAsync(Bound, Ct);

        Assert.True(system.WhenTerminated.IsCompleted);
        if (first != "host concurrently")
            Assert.Equal(["later", "actor", "earlier"], stopped);
        member ??= await StartAsync(Build(isClient: false));
        Assert.Empty((await member.ListLocksAsync(ct: Ct)).Items);
        var keys = (await member.Registers.RangeAsync("", ct: Ct)).Items.Select(item => item.Key);
        Assert.Equal(["stopped/actor", "stopped/earlier", "stopped/later"], keys);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [Trait("Tier", "ci")]
    public async Task A_task_is_told_to_stop_and_keeps_what_it_does_not_dispose(bool disposes)
    {
        var app = Build(isClient: false, disposes ? Patient : Patient.Replace("60s", "300ms"));
        var paxos = await StartAsync(app);
        var held = await paxos.Lock("task", Long).AcquireAsync(Ct);
        var session = await paxos.Registers.OpenSessionAsync(TimeSpan.FromMinutes(5), Ct);
        await paxos.Register<string>("task").PutAsync("runs", new() { Session = session.Id }, Ct);

        var stop = app.StopAsync(Ct);
        await Task.WhenAll(CanceledAsync(held.Lost), CanceledAsync(session.Ended)).WaitAsync(Bound, Ct);
        if (disposes)
            await Task.WhenAll(held.DisposeAsync().AsTask(), session.DisposeAsync().AsTask());
        await stop;

        var next = await StartAsync(Build(isClient: false));
        Assert.Equal(disposes, (await next.ListLocksAsync(ct: Ct)).Items.Count == 0);
        Assert.Equal(disposes, await next.Registers.ReadAsync("task", ct: Ct) is null);
    }

    [Fact]
    public async Task Downing_waits_for_nothing_and_cancels_Lost()
    {
        var app = Build(isClient: false, Patient.Replace("60s", "1h"));
        var held = await (await StartAsync(app)).Lock("task", Long).AcquireAsync(Ct);
        var shutdown = CoordinatedShutdown.Get(app.Services.GetRequiredService<ActorSystem>());
        var stopping = app.Services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping;
        var wasHostAsked = true;
        shutdown.AddTask(CoordinatedShutdown.PhaseServiceStop, "look", () =>
        {
            wasHostAsked = stopping.IsCancellationRequested;
            return Task.FromResult(Akka.Done.Instance);
        });
        await shutdown.Run(CoordinatedShutdown.ClusterDowningReason.Instance).WaitAsync(Bound, Ct);
        await Task.WhenAll(CanceledAsync(held.Lost), CanceledAsync(stopping)).WaitAsync(Bound, Ct);
        Assert.False(wasHostAsked);
        // Akka.Hosting has set it for the whole process.
        Environment.ExitCode = 0;
    }

    [Fact]
    public async Task A_service_that_only_observes_the_end_of_the_actor_system_can_still_write()
    {
        var app = Build(isClient: false, Patient, services => services.Insert(0, ServiceDescriptor.Singleton<IHostedService, Observer>()));
        await StartAsync(app);
        await app.StopAsync(Ct).WaitAsync(Bound, Ct);
        Assert.True(app.Services.GetServices<IHostedService>().OfType<Observer>().Single().HasWritten);
    }

    [Fact]
    public async Task The_timeout_ends_the_wait_for_a_service_that_waits_for_the_shutdown()
    {
        var app = Build(isClient: false, "akka.coordinated-shutdown.phases.paxos-earlier-services.timeout = 300ms", services => services
            .Configure<HostOptions>(host => host.ShutdownTimeout = Timeout.InfiniteTimeSpan)
            .Insert(0, ServiceDescriptor.Singleton<IHostedService, Terminator>()));
        await StartAsync(app);
        await app.StopAsync(Ct).WaitAsync(Bound, Ct);
        Assert.True(app.Services.GetRequiredService<ActorSystem>().WhenTerminated.IsCompleted);
    }

    private static Task<Task> CanceledAsync(CancellationToken token) => Task.WhenAny(Task.Delay(Timeout.Infinite, token));

    private static async Task<IPaxos> StartAsync(IHost app)
    {
        await app.StartAsync(Ct);
        var paxos = app.Services.GetRequiredService<IPaxos>();
        await paxos.Election("ready").GetLeaderAsync(Ct);
        return paxos;
    }

    private IHost Build(bool isClient, string settings = "", Action<IServiceCollection>? more = null, bool isGated = false)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddPaxos().AddAkka("paxos", akka =>
        {
            akka.AddHocon($"akka.loglevel = ERROR\n{settings}", HoconAddMode.Prepend);
            _ = isClient
                ? akka.WithPaxosClient(new PaxosClientOptions { Contacts = [address], OperationTimeout = Bound })
                : akka.WithPaxos(new PaxosOptions
                {
                    Node = "a",
                    Members = new Dictionary<string, string> { ["a"] = address },
                    Bootstrap = true,
                    DataDirectory = directory.Path,
                    Journal = PaxosJournal.Segments,
                    OperationTimeout = Bound,
                });
        });
        if (isGated)
            builder.AddPaxosConfiguration("settings/");
        more?.Invoke(builder.Services);
        apps.Add(builder.Build());
        return apps[^1];
    }

    private sealed class Holder(IServiceProvider services, string name, List<string> stopped) : BackgroundService
    {
        private readonly IPaxos paxos = services.GetRequiredService<IPaxos>();

        public TaskCompletionSource Holds { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        protected override async Task ExecuteAsync(CancellationToken stoppingToken)
        {
            await using var held = await paxos.Lock(name, Long).AcquireAsync(stoppingToken);
            await using var session = await paxos.Registers.OpenSessionAsync(TimeSpan.FromMinutes(5), stoppingToken);
            await paxos.Register<string>(name).PutAsync("runs", new() { Session = session.Id }, stoppingToken);
            Holds.SetResult();
            await CanceledAsync(stoppingToken);
            await paxos.Register<string>($"stopped/{name}").WriteAsync("", held.Lost);
            lock (stopped)
                stopped.Add(name);
        }
    }

    private sealed class Observer(ActorSystem system, IPaxos paxos) : IHostedService
    {
        public bool HasWritten { get; private set; }

        public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public async Task StopAsync(CancellationToken cancellationToken)
        {
            // The spec stops each host once more at its end.
            if (HasWritten)
                return;
            var ended = system.WhenTerminated.ContinueWith(_ => { }, TaskScheduler.Default);
            await Task.WhenAny(ended, Task.Delay(TimeSpan.FromSeconds(1), cancellationToken));
            await paxos.Register<int>("last").WriteAsync(1, cancellationToken);
            HasWritten = true;
        }
    }

    private sealed class Terminator(ActorSystem system) : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => system.Terminate();
    }

    private sealed class HoldingActor(IHeldLock held, IActorRef gateway, List<string> stopped) : ReceiveActor
    {
        protected override void PostStop()
        {
            lock (stopped)
                stopped.Add("actor");
            gateway.Tell(new Put<string>("stopped/actor", ""));
            _ = held.DisposeAsync().AsTask();
        }
    }
}
