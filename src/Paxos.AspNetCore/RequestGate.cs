using Microsoft.AspNetCore.Diagnostics.HealthChecks;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Hosting.Builder;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Routing.Template;
using Microsoft.Extensions.DependencyInjection;
using Paxos.Actors.Platforms;

namespace Paxos.AspNetCore;

/// <summary>Answers 503 while an app waits for its configuration. Only health checks and the routes of Paxos pass.</summary>
internal sealed class RequestGate : IRequestGate, IStartupFilter
{
    private IApplicationBuilder middleware = null!;
    private volatile RequestDelegate? opened;

    public Type ServiceType => typeof(IStartupFilter);

    // The service is internal, and the only hosted service of its assembly.
    public bool IsServer(Type? hostedService) => hostedService?.Assembly == typeof(ApplicationBuilderFactory).Assembly;

    // The middleware is created again, because its constructors may have copied the defaults.
    public void Open() => opened = middleware.Build();

    public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => app =>
    {
        next(middleware = app.New());
        var early = middleware.Build();
        var paths = new Lazy<List<TemplateMatcher>>(() => PathsForOperators(app.ApplicationServices));
        app.Run(context =>
        {
            if (opened is { } pipeline)
                return pipeline(context);
            if (!paths.Value.Exists(path => path.TryMatch(context.Request.Path, [])))
                return RefuseAsync(context);
            context.Features.Set<IEndpointFeature>(new OperatorEndpoint());
            return early(context);
        });
    };

    private static List<TemplateMatcher> PathsForOperators(IServiceProvider services) =>
    [
        .. (services.GetService<EndpointDataSource>()?.Endpoints ?? []).OfType<RouteEndpoint>().Where(IsForOperators)
            .Select(endpoint => new TemplateMatcher(new RouteTemplate(endpoint.RoutePattern), [])),
    ];

    private static bool IsForOperators(Endpoint endpoint) =>
        endpoint.RequestDelegate?.Target is HealthCheckMiddleware || endpoint.Metadata.GetMetadata<PolicyGuard>() is not null;

    private static Task RefuseAsync(HttpContext context)
    {
        var response = context.Response;
        (response.StatusCode, response.ContentType) = (StatusCodes.Status503ServiceUnavailable, "text/plain");
        (response.Headers.RetryAfter, response.Headers.CacheControl) = ("1", "no-store");
        return response.WriteAsync("The app waits for its configuration.\n");
    }

    /// <summary>Refuses a route of the app that shares its path with an operator's route, such as one for another host.</summary>
    private sealed class OperatorEndpoint : IEndpointFeature
    {
        private static readonly Endpoint Refusal = new(RefuseAsync, null, "Waiting for the configuration");

        public Endpoint? Endpoint
        {
            get;
            set => field = value is RouteEndpoint && !IsForOperators(value) ? Refusal : value;
        }
    }
}
