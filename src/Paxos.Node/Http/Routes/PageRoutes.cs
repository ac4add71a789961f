using System.Security.Cryptography;
using Microsoft.Net.Http.Headers;

namespace Paxos.Node.Http;

/// <summary>Serves the web page at <c>/</c> and its files at <c>/page/</c>. They contain no data of the cluster, so everyone may load them.</summary>
internal static class PageRoutes
{
    public const string Index = "/";
    public const string Prefix = "/page/";

    // The page may run only its own scripts. It sends requests to all nodes of the cluster, and their addresses may change while it is open.
    private const string Policy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self' http: https:; "
        + "base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

    private static readonly Dictionary<string, PageFile> Files = Read();

    public static void Map(IEndpointRouteBuilder app)
    {
        var inputs = new RequestInputs([], [HeaderNames.IfNoneMatch]);
        Resource.Map(app, Index, Rule.Open).GetAndHead(context => SendAsync(context, "index.html"), inputs);
        Resource.Map(app, Prefix, Rule.Open).GetAndHead(context => SendAsync(context, RequestTarget.Rest(context)), inputs);
    }

    private static async Task<Problem?> SendAsync(HttpContext context, string name)
    {
        if (!Files.TryGetValue(name, out var file))
            return Problem.NotFound($"The page has no file '{Prefix}{name}'.");
        var response = context.Response;
        response.Headers.ContentSecurityPolicy = Policy;
        response.Headers["Referrer-Policy"] = "no-referrer";
        // The browser asks each time, so that all files are of the same version.
        response.Headers.CacheControl = "no-cache";
        response.Headers.ETag = file.Tag;
        if (context.Request.GetTypedHeaders().IfNoneMatch.Any(known => known.Tag == file.Tag || known.Tag == "*"))
        {
            response.StatusCode = StatusCodes.Status304NotModified;
            return null;
        }
        response.ContentType = file.Type;
        response.ContentLength = file.Content.Length;
        await response.Body.WriteAsync(file.Content, context.RequestAborted);
        return null;
    }

    private static Dictionary<string, PageFile> Read()
    {
        var assembly = typeof(PageRoutes).Assembly;
        var files = new Dictionary<string, PageFile>(StringComparer.Ordinal);
        foreach (var resource in assembly.GetManifestResourceNames().Where(name => name.StartsWith("page/", StringComparison.Ordinal)))
        {
            using var stream = assembly.GetManifestResourceStream(resource)!;
            var content = new byte[stream.Length];
            stream.ReadExactly(content);
            files.Add(resource["page/".Length..], new PageFile(content, TypeOf(resource), $"\"{Convert.ToHexString(SHA256.HashData(content), 0, 8)}\""));
        }
        return files;
    }

    private static string TypeOf(string file) => Path.GetExtension(file) switch
    {
        ".html" => "text/html; charset=utf-8",
        ".css" => "text/css; charset=utf-8",
        ".js" => "text/javascript; charset=utf-8",
        ".svg" => "image/svg+xml",
        var other => throw new InvalidOperationException($"{file}: the type of {other} is not known."),
    };

    private sealed record PageFile(byte[] Content, string Type, string Tag);
}
