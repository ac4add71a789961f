using Microsoft.AspNetCore.Http.Features;

namespace Paxos.AspNetCore.Http;

/// <summary>Serves <c>GET /v1/backup</c> and <c>GET /v1/last-copy</c>.</summary>
/// <param name="backup">Writes a backup to a stream.</param>
/// <param name="lastCopy">Writes the backup of a node that has lost its files.</param>
internal sealed class BackupRoute(Func<Stream, CancellationToken, Task> backup, Func<Stream, CancellationToken, Task> lastCopy)
{
    public const string Path = "/v1/backup";

    /// <summary>A path of its own, so that no program takes this backup for a complete one.</summary>
    public const string LastCopyPath = "/v1/last-copy";

    public const string ContentType = "application/zip";

    public void Map(IEndpointRouteBuilder app)
    {
        Resource.Map(app, Path, Rule.Admin).Get(context => CopyAsync(context, backup));
        Resource.Map(app, LastCopyPath, Rule.LastKnownAdmin).Get(context => CopyAsync(context, lastCopy));
    }

    private static async Task<Problem?> CopyAsync(HttpContext context, Func<Stream, CancellationToken, Task> write)
    {
        // State machines write their snapshots synchronously.
        context.Features.GetRequiredFeature<IHttpBodyControlFeature>().AllowSynchronousIO = true;
        Streaming.Begin(context.Response, ContentType);
        return await Caller.WhileAllowedAsync<Problem?>(context, async ct =>
        {
            // A synchronous write to a slow reader ignores the token.
            await using var ending = ct.Register(context.Abort);
            await write(context.Response.Body, ct);
            return null;
        });
    }
}
