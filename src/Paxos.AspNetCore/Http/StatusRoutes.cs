using Paxos.Actors.Monitoring;

namespace Paxos.AspNetCore.Http;

/// <summary>Serves <c>/v1/status</c> and <c>/health/*</c> without asking other nodes.</summary>
internal sealed class StatusRoutes(Func<NodeStatus> status)
{
    public const string Status = "/v1/status";
    public const string Live = "/health/live";
    public const string Ready = "/health/ready";
    public const string ClusterHeader = "Paxos-Cluster";

    /// <summary>Returns the name of the cluster. Null: this process runs no node.</summary>
    public Func<string?> Cluster { get; init; } = () => null;

    /// <summary>Returns null while the process is live.</summary>
    public Func<string?> WhyRestartIsNeeded { get; init; } = () => null;

    /// <summary>Returns null unless the app around the node waits for its configuration.</summary>
    public Func<string?> WhyAppWaits { get; init; } = () => null;

    public Func<ZooKeeperDocument?> ZooKeeper { get; init; } = () => null;

    public Action<IHeaderDictionary> AddLiveHeaders { get; init; } = _ => { };

    /// <summary>Refuses a request for another cluster. This process may have taken over the address since the caller's probe.</summary>
    public static Problem? RefuseForeign(HttpRequest request, string cluster) =>
        request.Headers.TryGetValue(ClusterHeader, out var meant) && meant != cluster ? Problem.OtherCluster(cluster) : null;

    public void MapLive(IEndpointRouteBuilder app) => Resource.Map(app, Live, Rule.Open).GetAndHead(SayLiveAsync);

    public void Map(IEndpointRouteBuilder app)
    {
        Resource.Map(app, Status, Rule.User).GetAndHead(ReadAsync);
        MapLive(app);
        Resource.Map(app, Ready, Rule.Open).GetAndHead(async context => NotReady(status().WithoutPendingGroups())
            ?? (WhyAppWaits() is { } why ? Problem.Unavailable(Problem.NotReady, why) : await WriteAsync(context, "ready\n")));
    }

    private async Task<Problem?> ReadAsync(HttpContext context)
    {
        var document = StatusDocument.From(status(), ZooKeeper());
        await context.Response.WriteAsJsonAsync(document, AdminJson.Http.StatusDocument, cancellationToken: context.RequestAborted);
        return null;
    }

    private async Task<Problem?> SayLiveAsync(HttpContext context)
    {
        AddLiveHeaders(context.Response.Headers);
        if (Cluster() is { } name)
            context.Response.Headers[ClusterHeader] = name;
        return WhyRestartIsNeeded() is { } why ? Problem.Unavailable(Problem.NotMember, why) : await WriteAsync(context, "live\n");
    }

    private static async Task<Problem?> WriteAsync(HttpContext context, string text)
    {
        await context.Response.WriteAsync(text, context.RequestAborted);
        return null;
    }

    private static Problem? NotReady(NodeStatus status) => status.Missing is not { } missing ? null : status.State switch
    {
        NodeState.Running when status.Groups.Any(group => group.Reason is not null) => Problem.Unavailable(Problem.NotReady, missing),
        NodeState.Running or NodeState.Recovering => Problem.Unavailable(Problem.NoLeader, missing),
        NodeState.Forming => Problem.Unavailable(Problem.Forming, missing),
        _ => Problem.Unavailable(Problem.NotMember, missing),
    };
}
