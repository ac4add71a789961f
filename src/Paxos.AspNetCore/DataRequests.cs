using System.Net;
using Akka.Event;
using Microsoft.AspNetCore.Http.Features;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Settings;
using Paxos.AspNetCore.Http;
using Paxos.Remoting;
using Paxos.Remoting.Sockets;

namespace Paxos.AspNetCore;

/// <summary>Gives the requests for an app's data the raw path and the limits that they have in <c>paxos node</c>.</summary>
internal sealed class DataRequests(AppPaxos paxos)
{
    private Limits? limits;
    private object? gate;

    public void Apply(IEndpointConventionBuilder routes) => routes.Finally(endpoint =>
    {
        var route = endpoint.RequestDelegate!;
        endpoint.RequestDelegate = context => ServeAsync(context, route);
    });

    // The part after the prefix. Outer groups, a path base and a proxy decide what comes before it.
    private static string RawPath(HttpContext context)
    {
        var path = RequestTarget.Path(context);
        // A test server has no raw target. Its path is decoded, except for %2F.
        if (path.Length == 0)
            path = RequestTarget.Encode(context.Request.Path.Value!).Replace("%252F", "%2F", StringComparison.OrdinalIgnoreCase);
        return path[Math.Min(path.Length, StartOfPrefix(path) + PaxosEndpoints.Prefix.Length)..];
    }

    private static int StartOfPrefix(string path) =>
        path.IndexOf(PaxosEndpoints.Versioned, StringComparison.OrdinalIgnoreCase) is >= 0 and var start ? start : path.Length;

    private async Task ServeAsync(HttpContext context, RequestDelegate route)
    {
        var request = context.Request;
        var (pathBase, path, raw) = (request.PathBase, request.Path, RawPath(context));
        // The router ignores a trailing slash, and sees no "..". A request for one key must not reach the route for all keys.
        if (!Resource.Of(context)!.Matches(raw))
        {
            await Problem.NotFound($"There is nothing at '{Excerpt.Of(RequestTarget.Path(context))}'. Paths are case-sensitive, "
                + "and have no trailing slash.").WriteAsync(context);
            return;
        }
        request.PathBase += new PathString(path.Value![..StartOfPrefix(path.Value!)] + PaxosEndpoints.Prefix);
        // The implicit conversion from a string would decode the path.
        request.Path = new PathString(raw);
        try
        {
            await ServeWithinLimitsAsync(context, route);
        }
        catch (PaxosException e) when (EventSourceRetry.RefusalFor(context, e) is { } refusal)
        {
            await EventSourceRetry.WriteAsync(context, refusal);
        }
        finally
        {
            (request.PathBase, request.Path) = (pathBase, path);
        }
    }

    private async Task ServeWithinLimitsAsync(HttpContext context, RequestDelegate route)
    {
        var (settings, running, bodies) = LazyInitializer.EnsureInitialized(ref limits, ref gate, NewLimits);
        if (StatusRoutes.RefuseForeign(context.Request, paxos.Cluster!) is { } foreign)
        {
            await foreign.WriteAsync(context);
            return;
        }
        if (context.Features.Get<IHttpMaxRequestBodySizeFeature>() is { IsReadOnly: false } size)
            size.MaxRequestBodySize = settings.MaxBodyBytes;
        // The connections belong to the app, and one of HTTP/2 can have many watches. So each request counts as a connection.
        var client = context.Connection.RemoteIpAddress ?? IPAddress.None;
        if (!running.TryEnter(client))
        {
            throw new NotAppliedException(NotAppliedReason.Overloaded, "This app has too many watches and other requests in progress "
                + $"({HttpLimits.Path}.max-connections and max-connections-per-address). Try again later.");
        }
        try
        {
            using var memory = bodies.Begin(context);
            await route(context);
            bodies.Count(context.Response.StatusCode);
        }
        finally
        {
            running.Leave(client);
        }
    }

    private Limits NewLimits()
    {
        var (settings, counts) = (paxos.Limits, PortCounts.Of(paxos.System));
        var running = new ConnectionLimit(
            PortCounts.Http, settings.MaxConnections, settings.MaxConnectionsPerAddress, HttpLimits.Path, counts, Warn);
        return new Limits(settings, running, new BodyLimits(settings, counts, new LogThrottle(LogThrottle.TenMinutes, Warn)));

        void Warn(string line) => paxos.Log.Warning("{0}", line);
    }

    private sealed record Limits(HttpLimits Settings, ConnectionLimit Running, BodyLimits Bodies);
}
