using Microsoft.AspNetCore.Diagnostics.HealthChecks;
using Microsoft.AspNetCore.Routing.Template;

namespace Paxos.AspNetCore;

/// <summary>Finds the health checks and the routes of Paxos among an app's routes, without the app's middleware.</summary>
internal sealed class OperatorRoutes
{
    private readonly List<(TemplateMatcher Path, RouteEndpoint Endpoint)> routes;

    public OperatorRoutes(IEnumerable<Endpoint> endpoints) => routes =
    [
        // A route that begins with a parameter, such as a fallback, would match every path base.
        .. endpoints.OfType<RouteEndpoint>()
            .Where(endpoint => Includes(endpoint) || endpoint.RoutePattern.PathSegments is [{ Parts: [{ IsLiteral: true }] }, ..])
            .OrderByDescending(Includes)
            .Select(endpoint => (new TemplateMatcher(new RouteTemplate(endpoint.RoutePattern), []), endpoint)),
    ];

    public IEnumerable<Endpoint> Endpoints => routes.Select(route => route.Endpoint).Where(Includes);

    public static bool Includes(Endpoint endpoint) => IsHealthCheck(endpoint) || endpoint.Metadata.GetMetadata<PolicyGuard>() is not null;

    // A filter replaces the delegate, but keeps the name that MapHealthChecks gives. The app may replace that name instead.
    public static bool IsHealthCheck(Endpoint endpoint) =>
        endpoint.RequestDelegate?.Target is HealthCheckMiddleware || endpoint.DisplayName == "Health checks";

    /// <summary>Matches the longest suffix of the path, because <c>UsePathBase</c> has not run. Null: the path is the app's.</summary>
    public Match? Find(PathString path)
    {
        var text = path.HasValue ? path.Value : "/";
        for (var start = 0; start >= 0; start = text.IndexOf('/', start + 1))
        {
            var suffix = new PathString(text[start..]);
            if (routes.Find(route => route.Path.TryMatch(suffix, [])).Endpoint is { } endpoint)
                return Includes(endpoint) ? new Match(new PathString(text[..start]), suffix, IsHealthCheck(endpoint)) : null;
        }
        return null;
    }

    internal sealed record Match(PathString Base, PathString Path, bool IsHealthCheck);
}
