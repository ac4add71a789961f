using Paxos.ZooKeeper;
using Paxos.ZooKeeper.Apache;
using Paxos.ZooKeeper.Tree;

namespace Paxos.Node.Http;

/// <summary>
/// Serves <c>/commands</c> and <c>/commands/{name}</c>, as ZooKeeper's admin server does, shows the tree, and takes the parts of an import.
/// </summary>
internal sealed class ZooKeeperRoutes(ZooKeeperAdmin admin)
{
    public const string All = "/commands";
    public const string Prefix = "/commands/";
    public const string Import = "/v1/zookeeper/import";
    public const string Nodes = "/v1/zookeeper/nodes";
    public const int MaxChildren = 1000;
    private const int MaxImportBytes = 1024 * 1024;

    private static readonly RequestInputs TraceMask = RequestInputs.Query("traceMask");

    /// <param name="admin">Null: the node does not serve ZooKeeper's clients.</param>
    public static void Map(IEndpointRouteBuilder app, ZooKeeperAdmin? admin)
    {
        var import = Resource.Map(app, Import, Rule.Admin);
        if (admin is null)
        {
            foreach (var resource in (Resource[])[import, Resource.Map(app, Nodes, Rule.Admin)])
            {
                resource.Otherwise(_ => Task.FromResult<Problem?>(
                    Problem.NotFound("This node does not serve ZooKeeper's clients. Start all nodes with --zookeeper.")));
            }
            return;
        }
        var routes = new ZooKeeperRoutes(admin);
        import.Get(routes.DescribeTargetAsync).Post(routes.ImportAsync, RequestInputs.Body);
        // ZooKeeper's own access control lists do not apply here.
        Resource.Map(app, Nodes, Rule.Admin).GetAndHead(routes.ReadAsync, RequestInputs.Query("path", "after"));
        Resource.Map(app, All, Rule.ReadAll).GetAndHead(routes.RunCommandAsync);
        Resource.Map(app, Prefix, Rule.ReadAll).GetAndHead(routes.RunCommandAsync, TraceMask);
    }

    private async Task<Problem?> DescribeTargetAsync(HttpContext context)
    {
        if (admin.Server is not { } server)
            return Problem.MethodNotAllowed(context.Request.Method, "GET, POST");
        var target = ImportTarget.Of(server.Options) with { QuotaBytes = server.QuotaBytes };
        await context.Response.WriteAsJsonAsync(target, Json.Http.ImportTarget, cancellationToken: context.RequestAborted);
        return null;
    }

    private async Task<Problem?> ImportAsync(HttpContext context)
    {
        if (await RequestBody.ReadAsync(context, MaxImportBytes) is not { } command)
            return Problem.BadRequest($"The body has more than {MaxImportBytes} bytes.");
        if (admin.Server is not { } server)
            return Problem.Unavailable(Problem.Forming, "This node has not started yet.");
        return await server.ImportAsync(command, context.RequestAborted) is { } refusal ? Problem.NotImported(refusal) : null;
    }

    private async Task<Problem?> ReadAsync(HttpContext context)
    {
        if (admin.Server is not { } server)
            return Problem.Unavailable(Problem.Forming, "This node has not started yet.");
        var path = RequestTarget.Parameter(context, "path") ?? "/";
        if (await server.ReadAsync(path, context.RequestAborted) is not var (node, names))
            return Problem.NotFound($"ZooKeeper's tree has no node '{Excerpt.Of(path)}'.{(path is ['/', .., not '/'] ? "" : " A path begins with a slash, and does not end with one.")}");
        RequestMemory.Of(context).Reserve(node.Data?.Length ?? 0);
        var after = RequestTarget.Parameter(context, "after") ?? "";
        names.Sort(StringComparer.Ordinal);
        var children = names.SkipWhile(name => string.CompareOrdinal(name, after) <= 0).Take(MaxChildren + 1).ToList();
        var next = children.Count > MaxChildren ? children[MaxChildren - 1] : null;
        var document = new ZNodeDocument(
            path, node.Data is { } data ? data.AsMemory() : null, node.Version, node.Kind == ZNodeKind.Ephemeral, [.. children.Take(MaxChildren)], next);
        await context.Response.WriteAsJsonAsync(document, Json.Http.ZNodeDocument, cancellationToken: context.RequestAborted);
        return null;
    }

    private async Task<Problem?> RunCommandAsync(HttpContext context)
    {
        var isList = RequestTarget.Rest(context).Length == 0;
        if (!isList && RequestTarget.Name(context) is not ("set_trace_mask" or "stmk"))
            TraceMask.WarnIfPresent(context, "only set_trace_mask takes it");
        context.Response.ContentType = isList ? "text/html; charset=utf-8" : "application/json";
        var answer = isList
            ? ZooKeeperAdmin.List()
            : admin.Answer(RequestTarget.Name(context), RequestTarget.Parameter(context, "traceMask")?.Trim());
        await context.Response.WriteAsync(answer, context.RequestAborted);
        return null;
    }
}
