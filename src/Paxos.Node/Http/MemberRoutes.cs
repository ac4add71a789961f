using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Paxos.Actors.Members;
using Paxos.Actors.Monitoring;
using Paxos.Protocol;

namespace Paxos.Node.Http;

/// <summary>The body of <c>POST /v1/members</c>.</summary>
/// <param name="Action">add, remove, promote or replace.</param>
/// <param name="Address">For add and replace: HOST:PORT that the node itself must report. Null: any address.</param>
internal sealed record MemberRequest(string? Action, string? Id, string? Address);

internal sealed record LeaderRequest(string? Id);

/// <summary>Serves <c>POST /v1/members</c> and <c>POST /v1/leader</c>.</summary>
internal sealed class MemberRoutes(IMembers members, Func<NodeStatus> status, AuditLog audit)
{
    public const string Members = "/v1/members";
    public const string Leader = "/v1/leader";
    private const int MaxBytes = 4096;

    public void Map(IEndpointRouteBuilder app)
    {
        Resource.Map(app, Members, Rule.Admin).Post(context => WithBodyAsync(context, Json.Http.MemberRequest, ChangeAsync));
        Resource.Map(app, Leader, Rule.Admin).Post(context => WithBodyAsync(context, Json.Http.LeaderRequest, TransferAsync));
    }

    private static async Task<Problem?> WithBodyAsync<T>(HttpContext context, JsonTypeInfo<T> type, Func<HttpContext, T?, Task<Problem?>> handle)
    {
        if (await RequestBody.ReadAsync(context, MaxBytes) is not { } body)
            return Problem.BadRequest($"The body has more than {MaxBytes} bytes.");
        try
        {
            return await handle(context, JsonSerializer.Deserialize(body, type));
        }
        catch (JsonException e)
        {
            return Problem.BadRequest($"The body is not the expected JSON: {e.Message}");
        }
    }

    private async Task<Problem?> ChangeAsync(HttpContext context, MemberRequest? request)
    {
        if (Node(request?.Id) is not { } node)
            return NoId(request?.Id);
        var address = request!.Address is "" ? null : request.Address;
        if (address is not null && request.Action is ("remove" or "promote"))
            return Problem.BadRequest($"{request.Action} takes no address.");
        var ct = context.RequestAborted;
        Task<ConfigurationStatus>? change = request.Action switch
        {
            "add" => members.AddAsync(node, address, ct),
            "remove" => members.RemoveAsync(node, ct),
            "promote" => members.PromoteAsync(node, ct),
            "replace" => members.ReplaceAsync(node, address, ct),
            _ => null,
        };
        if (change is null)
            return Problem.BadRequest($"The action '{request.Action}' is unknown. Use add, remove, promote or replace.");
        var configuration = await audit.RecordAsync(context, $"changed the members: {request.Action} {node}", change, _ => true);
        var document = ConfigurationDocument.From(configuration);
        await context.Response.WriteAsJsonAsync(document, Json.Http.ConfigurationDocument, cancellationToken: ct);
        return null;
    }

    private async Task<Problem?> TransferAsync(HttpContext context, LeaderRequest? request)
    {
        if (Node(request?.Id) is not { } node)
            return NoId(request?.Id);
        await audit.RecordAsync(context, $"made {node} the leader", TransferAsync(), _ => true);
        var http = status().Groups[0].Voters.FirstOrDefault(voter => voter.Id == node)?.Http;
        await context.Response.WriteAsJsonAsync(
            new LeaderDocument(node.ToString(), http), Json.Http.LeaderDocument, cancellationToken: context.RequestAborted);
        return null;

        async Task<NodeId> TransferAsync()
        {
            await members.TransferLeadershipAsync(node, context.RequestAborted);
            return node;
        }
    }

    private static NodeId? Node(string? id) => NodeId.IsValid(id) ? new NodeId(id!) : null;

    private static Problem NoId(string? id) =>
        Problem.BadRequest($"The id is '{id}', which is no node id: 1 to {NodeId.MaxLength} characters of a-z A-Z 0-9 - _ .");
}
