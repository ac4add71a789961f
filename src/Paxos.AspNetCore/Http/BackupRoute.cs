using Microsoft.AspNetCore.Http.Features;

namespace Paxos.AspNetCore.Http;

/// <summary>Serves <c>GET /v1/backup</c>.</summary>
/// <param name="backup">Writes a backup to a stream.</param>
internal sealed class BackupRoute(Func<Stream, CancellationToken, Task> backup)
{
    public const string Path = "/v1/backup";
    public const string ContentType = "application/zip";

    public void Map(IEndpointRouteBuilder app) => Resource.Map(app, Path, Rule.Admin).Get(CopyAsync);

    private async Task<Problem?> CopyAsync(HttpContext context)
    {
        // State machines write their snapshots synchronously.
        context.Features.GetRequiredFeature<IHttpBodyControlFeature>().AllowSynchronousIO = true;
        Streaming.Begin(context.Response, ContentType);
        await backup(context.Response.Body, context.RequestAborted);
        return null;
    }
}
