using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Authorization.Policy;
using Microsoft.Extensions.DependencyInjection;
using Paxos.AspNetCore.Http;

namespace Paxos.AspNetCore;

/// <summary>Lets only requests that meet a policy of the app reach the routes, and converts exceptions to error responses.</summary>
/// <remarks>
/// <c>RequireAuthorization</c> would not do, because <c>AllowAnonymous</c> on an outer group overrides it, and because the CLI cannot
/// follow a redirect to a login page.
/// </remarks>
internal sealed class PolicyGuard(string policyName, Action<Exception> onBug)
{
    public void Apply(IEndpointConventionBuilder routes) => routes.Finally(endpoint =>
    {
        var route = endpoint.RequestDelegate!;
        endpoint.RequestDelegate = context => ServeAsync(context, route);
    });

    private async Task ServeAsync(HttpContext context, RequestDelegate route)
    {
        Responses.Protect(context);
        if (await RefuseAsync(context) is { } refusal)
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

    private async Task<Problem?> RefuseAsync(HttpContext context)
    {
        // A browser adds the operator's cookies to such a request.
        if (WebOrigin.IsForeign(context.Request))
            return Problem.Forbidden("A web page of another site may not use these routes.");
        var services = context.RequestServices;
        if (await services.GetRequiredService<IAuthorizationPolicyProvider>().GetPolicyAsync(policyName) is not { } policy)
            return Problem.Forbidden($"These routes are closed, because the app has no authorization policy '{policyName}'.");
        var evaluator = services.GetRequiredService<IPolicyEvaluator>();
        var result = await evaluator.AuthorizeAsync(policy, await evaluator.AuthenticateAsync(policy, context), context, resource: context);
        var detail = $"The request does not meet the app's authorization policy '{policyName}'. Check --token-file or --certificate.";
        return result.Succeeded ? null : result.Challenged ? Problem.Unauthenticated(detail) : Problem.Forbidden(detail);
    }
}
