using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.Options;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Members;
using Paxos.Actors.Registers;
using Paxos.Actors.Settings;
using Paxos.Actors.Users;
using Paxos.Remoting;
using Paxos.ZooKeeper;
using BadHttpRequestException = Microsoft.AspNetCore.Http.BadHttpRequestException;

namespace Paxos.Node.Http;

/// <summary>The node's HTTP server. It routes requests, and converts exceptions to error responses.</summary>
/// <remarks>It uses Kestrel without ASP.NET's host, because the host would take a twentieth of the node's start.</remarks>
internal sealed class HttpServer : IHttpApplication<HttpContext>, IAsyncDisposable
{
    // How long a node that stops waits for running requests.
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(2);

    private readonly KestrelServer kestrel;
    private readonly CancellationTokenSource stopping;
    private readonly ClientLimits clients;
    private readonly NodePages pages;
    private readonly BrowserGuard guard;
    private readonly AccessGuard? access;
    private readonly MetricsRoute metrics;
    private readonly Action<Exception> onMistake;

    private HttpServer(
        KestrelServer kestrel,
        CancellationTokenSource stopping,
        ClientLimits clients,
        NodePages pages,
        BrowserGuard guard,
        AccessGuard? access,
        MetricsRoute metrics,
        IReadOnlyList<Route> routes,
        Action<Exception> onMistake)
    {
        (this.kestrel, this.stopping, this.clients, this.pages) = (kestrel, stopping, clients, pages);
        (this.guard, this.access, this.metrics, this.onMistake) = (guard, access, metrics, onMistake);
        Routes = routes;
    }

    /// <param name="listen">Port 0: any free port.</param>
    /// <param name="registers">Null: their paths return 404.</param>
    /// <param name="onMistake">Called with each exception that is a bug.</param>
    /// <param name="members">Null: their paths return 404.</param>
    /// <param name="hosts">The names for <see cref="BrowserGuard"/>. Null: any name.</param>
    /// <param name="zooKeeper">Null: the paths of ZooKeeper's admin server return 404.</param>
    /// <param name="https">Null: the server uses HTTP.</param>
    /// <param name="users">Null: everybody may do everything.</param>
    /// <param name="audit">Called with a line for each change of the members or users.</param>
    /// <param name="backup">Writes a backup to a stream. Null: its path returns 404.</param>
    /// <param name="limits">Null: the defaults.</param>
    /// <param name="counts">Counts what the limits refuse.</param>
    /// <param name="activity">Null: its path returns 404.</param>
    /// <exception cref="UsageException">The server cannot listen on the address.</exception>
    public static async Task<HttpServer> StartAsync(
        HostPort listen,
        IDecisions decisions,
        IRegisterStore? registers,
        Action<Exception> onMistake,
        IMembers? members = null,
        IEnumerable<string>? hosts = null,
        TimeProvider? time = null,
        Action<string>? warn = null,
        ZooKeeperAdmin? zooKeeper = null,
        ServerCertificates? https = null,
        UserDirectory? users = null,
        Action<string>? audit = null,
        Func<Stream, CancellationToken, Task>? backup = null,
        HttpLimits? limits = null,
        PortCounts? counts = null,
        RecentActivity? activity = null)
    {
        var endpoint = new IPEndPoint(await ResolveAsync(listen.ToListen()), listen.Port);
        var clients = new ClientLimits(limits ?? HttpLimits.Default, counts ?? new PortCounts(), warn ?? (_ => { }));
        var options = new KestrelServerOptions { AddServerHeader = false };
        clients.Configure(options.Limits);
        if (https is not null)
            options.ApplicationServices = ServicesForHttps(clients);
        options.Listen(endpoint, listening =>
        {
            listening.Protocols = HttpProtocols.Http1;
            listening.Use(next => connection => clients.ServeAsync(connection, next));
            if (https is not null)
            {
                listening.UseHttps(new TlsHandshakeCallbackOptions
                {
                    OnConnection = context => ValueTask.FromResult(https.ForConnection(context.Connection.RemoteEndPoint)),
                });
            }
        });
        var transport = SocketBuffers.TransportOptions();
        transport.MaxReadBufferSize = clients.ConnectionBufferBytes;
        var sockets = new GuardedListenerFactory(Options.Create(transport), clients, DescriptorGuard.ForHttp(warn ?? (_ => { })));
        var kestrel = new KestrelServer(Options.Create(options), sockets, clients);
        var stopping = new CancellationTokenSource();
        var pages = new NodePages(() => decisions.Status);
        var metrics = new MetricsRoute(decisions.Status.Node.ToString());
        var routes = RouteTable.Create(
            metrics, decisions, registers, members, users, zooKeeper, new AuditLog(audit ?? (_ => { })), time ?? TimeProvider.System, backup, activity,
            stopping.Token);
        var access = users is null ? null : new AccessGuard(users);
        var server = new HttpServer(
            kestrel, stopping, clients, pages, new BrowserGuard(hosts ?? ["*"], pages), access, metrics, routes, onMistake);
        try
        {
            await kestrel.StartAsync(server, CancellationToken.None);
        }
        catch (Exception e) when (e is IOException or SocketException)
        {
            await server.DisposeAsync();
            throw new UsageException(e.InnerException is AddressInUseException || e is AddressInUseException
                ? $"--http: the address {listen} is in use. Stop the program that uses it, or choose another address."
                : $"--http: cannot listen on {listen}: {e.InnerException?.Message ?? e.Message}");
        }
        return server;
    }

    public string Url => kestrel.Features.GetRequiredFeature<IServerAddressesFeature>().Addresses.First();

    public IReadOnlyList<Route> Routes { get; }

    public async ValueTask DisposeAsync()
    {
        await stopping.CancelAsync();
        using var patience = new CancellationTokenSource(StopTimeout);
        await kestrel.StopAsync(patience.Token);
        kestrel.Dispose();
        metrics.Dispose();
        clients.Dispose();
    }

    HttpContext IHttpApplication<HttpContext>.CreateContext(IFeatureCollection contextFeatures) => new DefaultHttpContext(contextFeatures);

    async Task IHttpApplication<HttpContext>.ProcessRequestAsync(HttpContext context)
    {
        // Otherwise a page of another site could load a register's value as a script, and so read it.
        context.Response.Headers.XContentTypeOptions = "nosniff";
        // The guard comes first, so that it guards every path.
        if ((clients.Refuse(context) ?? guard.Refuse(context.Request)) is { } problem)
        {
            await problem.WriteAsync(context);
        }
        else if (!pages.Sent(context.Request) || !NodePages.Admit(context))
        {
            await AnswerAsync(context);
            clients.Count(context.Response.StatusCode);
        }
    }

    void IHttpApplication<HttpContext>.DisposeContext(HttpContext context, Exception? exception)
    {
    }

    private async Task AnswerAsync(HttpContext context)
    {
        try
        {
            using var memory = clients.Begin(context);
            if (await RouteAsync(context) is { } problem)
                await problem.WriteAsync(context);
        }
        catch (Exception e) when (context.RequestAborted.IsCancellationRequested)
        {
            // The client has closed the connection. Its operation may still happen.
            _ = e;
        }
        catch (Exception e) when (context.Response.HasStarted)
        {
            // The client can only see the error as a broken connection.
            if (e is not PaxosException)
                onMistake(e);
            context.Abort();
        }
        catch (NotAppliedException e)
        {
            await Problem.From(e).WriteAsync(context);
        }
        catch (OutcomeUnknownException e)
        {
            await Problem.From(e).WriteAsync(context);
        }
        catch (SessionExpiredException e)
        {
            // The node's own session has expired. The next request uses a new one.
            await Problem.Unavailable(Problem.NoLeader, e.Message).WriteAsync(context);
        }
        catch (MembershipRefusedException e)
        {
            await Problem.From(e).WriteAsync(context);
        }
        catch (KeyConflictException e)
        {
            await Problem.From(e).WriteAsync(context);
        }
        catch (ArgumentException e)
        {
            await Problem.BadRequest(e.Message).WriteAsync(context);
        }
        catch (BadHttpRequestException e)
        {
            await (Problem.BadRequest(e.Message) with { Status = e.StatusCode }).WriteAsync(context);
        }
        catch (Exception e)
        {
            onMistake(e);
            await Problem.Internal().WriteAsync(context);
        }
    }

    private async Task<Problem?> RouteAsync(HttpContext context)
    {
        var target = context.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget;
        var path = RequestTarget.Path(target);
        foreach (var route in Routes)
        {
            if (!route.Matches(path))
                continue;
            if (access is not null && await access.RefuseAsync(context, route, path, target) is { } refusal)
                return refusal;
            return await route.HandleAsync(context, path, target);
        }
        return Problem.NotFound(
            $"There is nothing at '{path}'. The paths are {DecisionRoute.Prefix}{{name}}, {RegisterRoutes.All}, {RegisterRoutes.Prefix}{{key}}, "
            + $"{MemberRoutes.Members}, {MemberRoutes.Leader}, {StatusRoutes.Status}, {StatusRoutes.Live}, {StatusRoutes.Ready} and {MetricsRoute.Path}.");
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

    // UseHttps needs some of Kestrel's internal services.
    private static IServiceProvider ServicesForHttps(ClientLimits clients)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore();
        builder.Services.AddSingleton<ILoggerFactory>(clients);
        return builder.Build().Services;
    }
}
