namespace Paxos.Node.Http;

/// <summary>Serves <c>/v1/caller</c>, which names the user of the request's token or certificate.</summary>
internal static class CallerRoute
{
    public const string Path = "/v1/caller";

    public static void Map(IEndpointRouteBuilder app) => Resource.Map(app, Path, Rule.User).GetAndHead(GetAsync);

    private static async Task<Problem?> GetAsync(HttpContext context)
    {
        var caller = new CallerDocument(Caller.Of(context) is { User: var user } ? user with { TokenHash = null } : null);
        await context.Response.WriteAsJsonAsync(caller, Json.Compact.CallerDocument, cancellationToken: context.RequestAborted);
        return null;
    }
}
