using Paxos.Actors.Exceptions;
using Paxos.Actors.Settings;

namespace Paxos.Node.Http;

/// <summary>The middleware before and after the router. It checks every request, and converts exceptions to error responses.</summary>
internal sealed class RequestPipeline(HttpSetup setup, ClientLimits clients, NodePages pages)
{
    private readonly BrowserGuard browsers = new(setup.Hosts, pages);
    private readonly AccessGuard? access = setup.Users is null ? null : new(setup.Users);
    private readonly string cluster = setup.Decisions.Status.Cluster;

    /// <summary>Runs before the router, so that the limits and the browser checks apply to every path.</summary>
    public async Task AdmitAsync(HttpContext context, RequestDelegate next)
    {
        Responses.Protect(context);
        var problem = clients.Refuse(context) ?? browsers.Refuse(context.Request) ?? StatusRoutes.RefuseForeign(context.Request, cluster);
        if (problem is not null)
        {
            await EventSourceRetry.RefuseAsync(context, problem);
        }
        else if (!pages.Sent(context.Request) || !NodePages.Admit(context))
        {
            await AnswerAsync(context, next);
            clients.Bodies.Count(context.Response.StatusCode);
        }
    }

    /// <summary>Runs after the router, and applies the access rule of the endpoint that the router has chosen.</summary>
    public async Task AuthorizeAsync(HttpContext context, RequestDelegate next)
    {
        if (Resource.Of(context) is not { } resource)
            await NotFound(context, context.Request.Path.Value!).WriteAsync(context);
        else if (access is not null && await access.RefuseAsync(context, resource.Rule) is { } refusal)
            await refusal.WriteAsync(context);
        else
            await next(context);
    }

    private async Task AnswerAsync(HttpContext context, RequestDelegate next)
    {
        try
        {
            using var memory = clients.Bodies.Begin(context);
            var path = RequestTarget.Path(context);
            // The targets of OPTIONS * and CONNECT are not paths.
            if (!path.StartsWith('/'))
            {
                await NotFound(context, path).WriteAsync(context);
                return;
            }
            // The router, the access rules and the handlers all see the raw path. The implicit conversion from a string would decode it.
            context.Request.Path = new PathString(path);
            await next(context);
        }
        catch (PaxosException e) when (EventSourceRetry.RefusalFor(context, e) is { } problem)
        {
            await EventSourceRetry.WriteAsync(context, problem);
        }
        catch (Exception e)
        {
            await Responses.FailAsync(context, e, setup.OnMistake);
        }
    }

    private static Problem NotFound(HttpContext context, string path) => Problem.NotFound(
        $"There is nothing at '{Excerpt.Of(path)}'.{Hint(context, Excerpt.Of(path))} The paths are {DecisionRoute.Prefix}{{name}}, {RegisterRoutes.All}, {RegisterRoutes.Prefix}{{key}}, "
        + $"{MemberRoutes.Members}, {MemberRoutes.Leader}, {StatusRoutes.Status}, {StatusRoutes.Live}, {StatusRoutes.Ready} and {MetricsRoute.Path}.");

    private static string Hint(HttpContext context, string path)
    {
        var endpoints = context.RequestServices.GetRequiredService<EndpointDataSource>().Endpoints;
        List<Resource> resources = [.. endpoints.Select(endpoint => endpoint.Metadata.GetRequiredMetadata<Resource>()).Distinct()];
        if (resources.Find(resource => resource.Path.Equals(path.TrimEnd('/'), StringComparison.OrdinalIgnoreCase)) is { } whole)
            return $" Did you mean '{whole.Path}'? Paths are case-sensitive, and have no trailing slash.";
        if (resources.Find(resource => resource.IsPrefix && path.StartsWith(resource.Path, StringComparison.OrdinalIgnoreCase)) is { } prefix)
            return $" Did you mean '{prefix.Path}{path[prefix.Path.Length..]}'? Paths are case-sensitive.";
        // What follows the second segment may be a key.
        var rest = path.Split('/', 4) is [_, _, _, var key] ? key : "";
        var candidates = resources.Where(resource => resource.IsPrefix == (rest.Length > 0)).Select(resource => resource.Path);
        return Spelling.Nearest(path[..^rest.Length], candidates) is { } nearest ? $" Did you mean '{nearest}{rest}'?" : "";
    }
}
