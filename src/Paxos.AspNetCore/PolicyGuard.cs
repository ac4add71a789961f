using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Authorization.Policy;
using Microsoft.AspNetCore.OutputCaching;
using Microsoft.Extensions.DependencyInjection;
using Paxos.AspNetCore.Http;

namespace Paxos.AspNetCore;

/// <summary>Lets only requests that meet a policy of the app reach the routes, and converts exceptions to error responses.</summary>
/// <remarks>
/// <c>RequireAuthorization</c> would not do, because <c>AllowAnonymous</c> on an outer group overrides it, and because the CLI cannot
/// follow a redirect to a login page. So the check runs in the authorization middleware, before anything that could answer in the route's
/// place. If <c>AllowAnonymous</c> skips that middleware, the check runs before the route.
/// </remarks>
internal sealed class PolicyGuard(string policyName, Action<Exception> onBug)
{
    public void Apply(IEndpointConventionBuilder routes) => routes.Finally(endpoint =>
    {
        var route = endpoint.RequestDelegate!;
        endpoint.RequestDelegate = context => ServeAsync(context, route);
        endpoint.Metadata.Add(this);
        endpoint.Metadata.Add(new AuthorizationPolicyBuilder().RequireAssertion(AdmitsAsync).Build());
        // The output cache ignores Cache-Control. After its base policies, it applies the last policy and the last attribute.
        endpoint.Metadata.Add(new OutputCacheAttribute { NoStore = true });
        endpoint.Metadata.Add(new NeverCached());
    });

    private async Task<bool> AdmitsAsync(AuthorizationHandlerContext authorization)
    {
        if (authorization.Resource is not HttpContext context)
            return true;
        if (await RefuseAsync(context) is { } refusal)
            context.RequestServices = new RefusalServices(context.RequestServices, refusal);
        else
            context.Items[this] = policyName;
        return context.Items.ContainsKey(this);
    }

    private async Task ServeAsync(HttpContext context, RequestDelegate route)
    {
        Responses.Protect(context);
        // A cache before the router sees no metadata, and a later base policy of the app may have turned it on again.
        context.Features.Get<IOutputCacheFeature>()?.Context.AllowCacheStorage = false;
        if (!context.Items.Remove(this) && await RefuseAsync(context) is { } refusal)
        {
            await refusal.WriteAsync(context);
            return;
        }
        try
        {
            await route(context);
        }
        catch (Exception e)
        {
            await Responses.FailAsync(context, e, onBug);
        }
    }

    public async Task<Problem?> RefuseAsync(HttpContext context)
    {
        // A browser adds the operator's cookies to such a request.
        if (WebOrigin.IsForeign(context.Request))
            return Problem.Forbidden("A web page of another site may not use these routes.");
        var user = context.User;
        if (await CheckPolicyAsync(context) is not { } refusal)
            return null;
        foreach (var hidden in HiddenGuards(context))
        {
            // A policy with its own schemes replaces the user.
            context.User = user;
            if (await hidden.CheckPolicyAsync(context) is null)
                return null;
        }
        return refusal;
    }

    private IEnumerable<PolicyGuard> HiddenGuards(HttpContext context) =>
        context.GetEndpoint() is RouteEndpoint own && own.Metadata.GetMetadata<SharedPath>() is not null
            ? context.RequestServices.GetRequiredService<EndpointDataSource>().Endpoints
                .Where(other => (other as RouteEndpoint)?.RoutePattern.RawText == own.RoutePattern.RawText)
                .SelectMany(other => other.Metadata.OfType<PolicyGuard>())
                .Except([this])
            : [];

    private async Task<Problem?> CheckPolicyAsync(HttpContext context)
    {
        var services = context.RequestServices;
        if (await services.GetRequiredService<IAuthorizationPolicyProvider>().GetPolicyAsync(policyName) is not { } policy)
            return Problem.Forbidden($"These routes are closed, because the app has no authorization policy '{policyName}'.");
        var evaluator = services.GetRequiredService<IPolicyEvaluator>();
        var result = await evaluator.AuthorizeAsync(policy, await evaluator.AuthenticateAsync(policy, context), context, resource: context);
        var detail = $"The request does not meet the app's authorization policy '{policyName}'. Check --token-file or --certificate.";
        return result.Succeeded ? null : result.Challenged ? Problem.Unauthenticated(detail) : Problem.Forbidden(detail);
    }

    /// <summary>Marks an endpoint that hides another one with the same path, and so admits the callers of that one too.</summary>
    internal sealed class SharedPath;

    /// <summary>The middleware asks the request's services how to refuse. The app's own handler may redirect.</summary>
    private sealed class RefusalServices(IServiceProvider app, Problem refusal) : IServiceProvider, IAuthorizationMiddlewareResultHandler
    {
        public object? GetService(Type serviceType) =>
            serviceType == typeof(IAuthorizationMiddlewareResultHandler) ? this : app.GetService(serviceType);

        public Task HandleAsync(RequestDelegate next, HttpContext context, AuthorizationPolicy policy, PolicyAuthorizationResult result)
        {
            context.RequestServices = app;
            Responses.Protect(context);
            return refusal.WriteAsync(context);
        }
    }
}
