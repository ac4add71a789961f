using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Paxos.Actors.Registers;
using Paxos.Remoting.Sockets;

namespace Paxos.Node.Http;

/// <summary>The node's HTTP server: an ASP.NET Core application with the node's middleware and endpoints.</summary>
internal sealed class HttpServer(WebApplication app, ClientLimits clients, MetricsRoute metrics) : IAsyncDisposable
{
    // How long a node that stops waits for running requests.
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(2);

    public string Url { get; } = app.Urls.First();

    public IServiceProvider Services => app.Services;

    /// <exception cref="UsageException">The server cannot listen on the address.</exception>
    public static async Task<HttpServer> StartAsync(HttpSetup setup)
    {
        var endpoint = new IPEndPoint(await ResolveAsync(setup.Listen.ToListen()), setup.Listen.Port);
        var clients = new ClientLimits(setup.Limits, setup.Counts, setup.Warn);
        var metrics = new MetricsRoute(setup.Decisions.Status.Node.ToString());
        var app = Build(setup, endpoint, clients);
        var pipeline = new RequestPipeline(setup, clients, new NodePages(() => setup.Decisions.Status));
        app.Use(pipeline.AdmitAsync).UseRouting().Use(pipeline.AuthorizeAsync);
        metrics.Map(app);
        MapEndpoints(app, setup);
        try
        {
            await app.StartAsync();
        }
        catch (Exception e) when (e is IOException or SocketException)
        {
            await app.DisposeAsync();
            clients.Dispose();
            throw new UsageException(e.InnerException is AddressInUseException || e is AddressInUseException
                ? $"--http: the address {setup.Listen} is in use. Stop the program that uses it, or choose another address."
                : $"--http: cannot listen on {setup.Listen}: {e.InnerException?.Message ?? e.Message}");
        }
        return new HttpServer(app, clients, metrics);
    }

    public async ValueTask DisposeAsync()
    {
        using var timeout = new CancellationTokenSource(StopTimeout);
        await app.StopAsync(timeout.Token);
        await app.DisposeAsync();
        metrics.Dispose();
        clients.Dispose();
    }

    private static WebApplication Build(HttpSetup setup, IPEndPoint endpoint, ClientLimits clients)
    {
        // The empty builder reads no settings files and no environment variables. Its default content root is the working directory,
        // which the node may be unable to read.
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions { ContentRootPath = AppContext.BaseDirectory });
        builder.WebHost.UseKestrelCore().UseSockets(sockets => sockets.MaxReadBufferSize = clients.ConnectionBufferBytes).ConfigureKestrel(kestrel =>
        {
            kestrel.AddServerHeader = false;
            clients.Configure(kestrel.Limits);
            kestrel.Listen(endpoint, listening =>
            {
                listening.Protocols = HttpProtocols.Http1;
                listening.Use(next => connection => clients.ServeAsync(connection, next));
                if (setup.Https is { } https)
                {
                    listening.UseHttps(new TlsHandshakeCallbackOptions
                    {
                        OnConnection = context => ValueTask.FromResult(https.ForConnection(context.Connection.RemoteEndPoint)),
                    });
                }
            });
        });
        builder.Services
            .AddRoutingCore()
            .AddSingleton<MatcherPolicy>(new Resource.ExactPathPolicy())
            .AddSingleton<ILoggerFactory>(clients)
            .AddSingleton<IHostLifetime>(new NoSignals())
            .AddSingleton<IMemoryPoolFactory<byte>>(new SocketBuffers())
            .AddSingleton(DescriptorGuard.ForHttp(setup.Warn))
            .RemoveAll<IConnectionListenerFactory>()
            .AddSingleton<IConnectionListenerFactory, GuardedListenerFactory>();
        return builder.Build();
    }

    private static void MapEndpoints(WebApplication app, HttpSetup setup)
    {
        var (decisions, audit, stopping) = (setup.Decisions, new AuditLog(setup.Audit), app.Lifetime.ApplicationStopping);
        PageRoutes.Map(app);
        OpenApiRoute.Map(app);
        ZooKeeperRoutes.Map(app, setup.ZooKeeper);
        new ScenarioRoutes().Map(app);
        new DecisionRoute(decisions, setup.Time, stopping).Map(app);
        // The name never changes, and a liveness probe must not wait for a status.
        var cluster = decisions.Status.Cluster;
        new StatusRoutes(() => decisions.Status)
        {
            ZooKeeper = () => setup.ZooKeeper?.Status is { } it
                ? new(it.Address, it.IsServing, it.Clients, it.Watches, it.Sessions, it.Znodes)
                : null,
            Cluster = () => cluster,
            WhyRestartIsNeeded = setup.WhyRestartIsNeeded,
            AddLiveHeaders = RepeatHeaders.AddClock,
        }.Map(app);
        if (setup.Registers is { } registers)
        {
            var leaders = new LeaderCheck(() => LeaderCheck.AllGroupsAreLed(decisions.Status), setup.Time);
            var watch = new RegisterWatch(() => registers, leaders.HasLeader, setup.Time, stopping);
            var multiKey = registers is ReplicatedRegisters replicated ? new MultiKeyRoutes(() => replicated, () => replicated) : null;
            new RegisterRoutes(() => registers, watch).Map(app, multiKey);
        }
        if (setup.Lists is { } lists)
        {
            new ListRoutes(() => lists).Map(app, new RetirementRoute(() => lists, audit));
            new LockRoutes(() => lists, setup.Time, stopping).Map(app);
            new HolderRoute(() => lists, audit).Map(app);
        }
        if (setup.Members is { } members)
            new MemberRoutes(() => members, () => decisions.Status, audit).Map(app);
        if (setup.AcceptResults is { } accept)
            new AcceptResultsRoute(accept, audit).Map(app);
        CallerRoute.Map(app);
        if (setup.Users is { } users)
            new UserRoutes(users, setup.Registers, audit).Map(app);
        else
            UserRoutes.MapAbsent(app);
        if (setup.Backup is { } backup)
            new BackupRoute(backup, setup.LastCopy).Map(app);
        if (setup.Activity is { } activity)
            new ActivityRoute(activity).Map(app);
    }

    private static async Task<IPAddress> ResolveAsync(HostPort listen)
    {
        if (IPAddress.TryParse(listen.Host, out var address))
            return address;
        try
        {
            return (await Dns.GetHostAddressesAsync(listen.Host)) is [var first, ..] ? first : throw new SocketException((int)SocketError.HostNotFound);
        }
        catch (SocketException e)
        {
            throw new UsageException($"--http: the host '{listen.Host}' is unknown: {e.Message}.");
        }
    }

    // The default lifetime handles SIGTERM and Ctrl+C. The node does that itself, because it stops its parts in order.
    private sealed class NoSignals : IHostLifetime
    {
        public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
