namespace Paxos.Node.Http;

/// <summary>Serves docs/reference/openapi.json. The document contains no data of the cluster, so everyone may load it.</summary>
internal static class OpenApiRoute
{
    public const string Path = RequestTarget.OpenApi;

    public static void Map(IEndpointRouteBuilder app) => Resource.Map(app, Path, Rule.Open).GetAndHead(async context =>
    {
        await using var document = typeof(OpenApiRoute).Assembly.GetManifestResourceStream("openapi.json")!;
        context.Response.ContentType = "application/json; charset=utf-8";
        context.Response.ContentLength = document.Length;
        await document.CopyToAsync(context.Response.Body, context.RequestAborted);
        return null;
    });
}
