using System.Net;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authorization.Policy;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Hosting.Builder;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.OutputCaching;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Paxos.Actors.AppStart;
using Paxos.AspNetCore.Http;

namespace Paxos.AspNetCore;

/// <summary>Answers 503 while an app waits for its configuration. Only health checks and the routes of Paxos pass.</summary>
/// <remarks>
/// Meanwhile, the app's code runs under a <see cref="DefaultsBan"/>. If its middleware needs the registers, a minimal pipeline serves the
/// health checks. That pipeline serves the routes of Paxos only to local callers, because the middleware may filter addresses.
/// </remarks>
internal sealed partial class RequestGate : IRequestGate, IStartupFilter, IPostConfigureOptions<OutputCacheOptions>
{
    private const string Waits = "The app waits for its configuration.";
    private const string UseLocalCli = "Its middleware needs that configuration, so run the CLI on the app's machine, against 127.0.0.1.";

    private IApplicationBuilder middleware = null!;
    private Lazy<OperatorRoutes> routes = null!;
    private Lazy<RequestDelegate> minimal = null!;
    private volatile RequestDelegate? pipeline;
    private volatile bool hasPipelineFailed;
    private volatile bool isOpen;

    public Type ServiceType => typeof(IStartupFilter);

    public Type LaterServiceType => typeof(IPostConfigureOptions<OutputCacheOptions>);

    // If these options read registers, the middleware gets another object than the one that exists when the routes are mapped.
    public void PostConfigure(string? name, OutputCacheOptions options) => options.AddBasePolicy(new NeverCached());

    // The service is internal, and the only hosted service of its assembly.
    public bool IsServer(Type? hostedService) => hostedService?.Assembly == typeof(ApplicationBuilderFactory).Assembly;

    public void CreateMiddleware() => pipeline ??= middleware.Build();

    public void Open() => isOpen = true;

    public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => app =>
    {
        var services = app.ApplicationServices;
        next(middleware = app.New());
        // This mode does not keep an exception.
        routes = new(() => new(services.GetService<EndpointDataSource>()?.Endpoints ?? []), LazyThreadSafetyMode.PublicationOnly);
        minimal = new(() => BuildMinimal(app.New()), LazyThreadSafetyMode.PublicationOnly);
        pipeline = TryBuild(services.GetRequiredService<ILogger<RequestGate>>());
        app.Run(context => isOpen ? pipeline!(context) : RunBannedAsync(context, ServeEarlyAsync, coversRoot: false));
    };

    [LoggerMessage(LogLevel.Information, "Until the app's middleware can be created, the routes of Paxos serve only 127.0.0.1. {Reason}")]
    private static partial void LogDeferred(ILogger log, string reason);

    private static bool IsLocal(HttpContext context) =>
        context.Connection.RemoteIpAddress is { } address && IPAddress.IsLoopback(address) && !context.Request.Headers.Keys.Any(name =>
            name.Equals("Forwarded", StringComparison.OrdinalIgnoreCase) || name.Equals("X-Real-IP", StringComparison.OrdinalIgnoreCase)
            || name.StartsWith("X-Forwarded-", StringComparison.OrdinalIgnoreCase));

    private static Task RefuseAsync(HttpContext context, string? reason = null)
    {
        var response = context.Response;
        response.Clear();
        (response.Headers.RetryAfter, response.Headers.CacheControl) = ("1", "no-store");
        // The CLI shows only the detail of a problem.
        if (reason is not null)
            return Problem.Unavailable(Problem.NotReady, $"{Waits} {reason}").WriteAsync(context);
        (response.StatusCode, response.ContentType) = (StatusCodes.Status503ServiceUnavailable, "text/plain");
        return response.WriteAsync(Waits + "\n");
    }

    private static async Task RunBannedAsync(HttpContext context, RequestDelegate serve, bool coversRoot)
    {
        using var ban = new DefaultsBan(coversRoot);
        try
        {
            await serve(context);
        }
        catch (Exception) when (ban.Failure is { } failure && !context.Response.HasStarted)
        {
            // The message of invalid options may quote a value.
            await RefuseAsync(context, IsLocal(context) ? failure.Message : null);
        }
    }

    // A build runs from the last component to the first, so whatever a failed build leaves behind has read no default.
    private RequestDelegate? TryBuild(ILogger log)
    {
        using var ban = new DefaultsBan(coversRoot: true);
        try
        {
            var built = middleware.Build();
            if (ban.Failure is null)
                return built;
        }
        catch (Exception) when (ban.Failure is not null)
        {
            // CreateMiddleware tries again after the load.
        }
        LogDeferred(log, ban.Failure.Message);
        return null;
    }

    private async Task ServeEarlyAsync(HttpContext context)
    {
        if (routes.Value.Find(context.Request.Path) is not { } route)
        {
            await RefuseAsync(context);
            return;
        }
        context.Features.Set<IEndpointFeature>(new OperatorEndpoint());
        if (route.IsHealthCheck)
        {
            if (hasPipelineFailed || !await TryPipelineAsync(context))
                await TryMinimalAsync(context, route);
        }
        else if (!(IsLocal(context) && await TryMinimalAsync(context, route)) && !await TryPipelineAsync(context))
        {
            await RefuseAsync(context, UseLocalCli);
        }
    }

    private async Task<bool> TryPipelineAsync(HttpContext context)
    {
        if (pipeline is not { } serve)
            return false;
        using var ban = new DefaultsBan(coversRoot: true);
        context.Response.OnStarting(() =>
        {
            // The app's error page has caught the exception.
            if (ban.Failure is not null && context.Response.StatusCode == StatusCodes.Status500InternalServerError)
                context.Response.StatusCode = StatusCodes.Status503ServiceUnavailable;
            return Task.CompletedTask;
        });
        try
        {
            await serve(context);
            return true;
        }
        catch (Exception) when (ban.Failure is not null && !context.Response.HasStarted)
        {
            context.Response.Clear();
            context.SetEndpoint(null);
            return false;
        }
        finally
        {
            if (ban.Failure is not null)
                hasPipelineFailed = true;
        }
    }

    private async Task<bool> TryMinimalAsync(HttpContext context, OperatorRoutes.Match route)
    {
        var (request, pathBase, path, user) = (context.Request, context.Request.PathBase, context.Request.Path, context.User);
        (request.PathBase, request.Path) = (pathBase + route.Base, route.Path);
        await minimal.Value(context);
        if (!context.Items.Remove(this))
            return true;
        (request.PathBase, request.Path, request.RouteValues, context.User) = (pathBase, path, [], user);
        context.SetEndpoint(null);
        return false;
    }

    private RequestDelegate BuildMinimal(IApplicationBuilder app)
    {
        var registered = app.ApplicationServices.GetRequiredService<IServiceProviderIsService>();
        app.UseRouting().Use((context, next) => IsAllowed(context) ? next(context) : RefuseAsync(context));
        if (registered.IsService(typeof(IAuthenticationSchemeProvider)))
            app.UseAuthentication();
        app.Use(async (context, next) =>
        {
            // The app's own middleware may know a caller whom the policy refuses here.
            if (pipeline is not null && context.GetEndpoint()!.Metadata.GetMetadata<PolicyGuard>() is { } guard
                && await guard.RefuseAsync(context) is not null)
                context.Items[this] = null;
            else
                await next(context);
        });
        if (registered.IsService(typeof(IPolicyEvaluator)))
            app.UseAuthorization();
        // The endpoint middleware would demand the app's CORS and antiforgery middleware.
        app.Run(context => context.GetEndpoint()!.RequestDelegate!(context));
        // UseEndpoints would publish a source that it sees as further routes of the app.
        IEndpointRouteBuilder router = null!;
        app.UseEndpoints(builder => router = builder);
        router.DataSources.Add(new DefaultEndpointDataSource(routes.Value.Endpoints));
        return app.Build();

        // A route of Paxos may share its path with a health check.
        static bool IsAllowed(HttpContext context) =>
            context.GetEndpoint() is { } endpoint && (endpoint.Metadata.GetMetadata<PolicyGuard>() is null || IsLocal(context));
    }

    /// <summary>Refuses a route of the app that shares its path with an operator's route, and gives a health check its own ban.</summary>
    private sealed class OperatorEndpoint : IEndpointFeature
    {
        private static readonly Endpoint Refusal = new(context => RefuseAsync(context), null, "Waiting for the configuration");

        public Endpoint? Endpoint
        {
            get;
            set => field = value switch
            {
                RouteEndpoint check when OperatorRoutes.IsHealthCheck(check) => new RouteEndpoint(
                    context => RunBannedAsync(context, check.RequestDelegate!, coversRoot: true),
                    check.RoutePattern, check.Order, check.Metadata, check.DisplayName),
                RouteEndpoint route when !OperatorRoutes.Includes(route) => Refusal,
                _ => value,
            };
        }
    }
}
