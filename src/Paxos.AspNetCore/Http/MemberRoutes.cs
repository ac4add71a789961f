using Paxos.Actors.Members;
using Paxos.Actors.Monitoring;
using Paxos.Protocol;

namespace Paxos.AspNetCore.Http;

/// <summary>The body of <c>POST /v1/members</c>.</summary>
/// <param name="Action">add, remove, promote or replace.</param>
/// <param name="Address">For add and replace: HOST:PORT that the node itself must report. Null: any address.</param>
internal sealed record MemberRequest(string? Action, string? Id, string? Address);

internal sealed record LeaderRequest(string? Id);

/// <summary>The answer to <c>POST /v1/init</c>.</summary>
/// <param name="Founded">False: the cluster exists already.</param>
internal sealed record InitDocument(bool Founded);

/// <summary>Serves <c>POST /v1/init</c>, <c>POST /v1/members</c>, <c>POST /v1/leader</c> and <c>POST /v1/healing</c>.</summary>
internal sealed class MemberRoutes(Func<IMembers> members, Func<NodeStatus> status, AuditLog audit)
{
    public const string Init = "/v1/init";
    public const string Members = "/v1/members";
    public const string Leader = "/v1/leader";
    public const string Healing = "/v1/healing";
    private const int MaxBytes = 4096;

    private static readonly string[] Actions = ["add", "remove", "promote", "replace"];

    public void Map(IEndpointRouteBuilder app)
    {
        Resource.Map(app, Init, Rule.Admin).Post(FoundAsync);
        Resource.Map(app, Members, Rule.Admin).Post(ChangeAsync, RequestInputs.Body);
        Resource.Map(app, Leader, Rule.Admin).Post(LeadAsync, RequestInputs.Body);
        Resource.Map(app, Healing, Rule.Admin).Post(PauseAsync, RequestInputs.Body);
    }

    private async Task<Problem?> FoundAsync(HttpContext context)
    {
        var ct = context.RequestAborted;
        var isFounded = await audit.RecordAsync(context, "founded the cluster", members().FoundAsync(ct), founded => founded);
        await context.Response.WriteAsJsonAsync(new InitDocument(isFounded), AdminJson.Http.InitDocument, cancellationToken: ct);
        return null;
    }

    private async Task<Problem?> ChangeAsync(HttpContext context)
    {
        var request = await JsonBody.ReadAsync(context, AdminJson.Http.MemberRequest, MaxBytes);
        var node = Node(request.Id);
        if (request.Action is null)
            return Problem.BadRequest($"The field 'action' is missing. Use one of {string.Join(", ", Actions)}.");
        var action = QueryValues.Choice("action", request.Action, Actions);
        var address = string.IsNullOrWhiteSpace(request.Address) ? null : request.Address.Trim();
        if (address is not null && action is ("remove" or "promote"))
            return Problem.BadRequest($"{action} takes no address.");
        var ct = context.RequestAborted;
        var change = action switch
        {
            "add" => members().AddAsync(node, address, ct),
            "remove" => members().RemoveAsync(node, ct),
            "promote" => members().PromoteAsync(node, ct),
            _ => members().ReplaceAsync(node, address, ct),
        };
        var configuration = await audit.RecordAsync(context, $"changed the members: {action} {node}", change, _ => true);
        var document = ConfigurationDocument.From(configuration);
        await context.Response.WriteAsJsonAsync(document, AdminJson.Http.ConfigurationDocument, cancellationToken: ct);
        return null;
    }

    private async Task<Problem?> LeadAsync(HttpContext context)
    {
        var node = Node((await JsonBody.ReadAsync(context, AdminJson.Http.LeaderRequest, MaxBytes)).Id);
        await audit.RecordAsync(context, $"made {node} the leader", TransferAsync(), _ => true);
        var http = status().Groups[0].Voters.FirstOrDefault(voter => voter.Id == new NodeId(node))?.Http;
        await context.Response.WriteAsJsonAsync(
            new LeaderDocument(node, http), AdminJson.Http.LeaderDocument, cancellationToken: context.RequestAborted);
        return null;

        async Task<string> TransferAsync()
        {
            await members().TransferLeadershipAsync(node, context.RequestAborted);
            return node;
        }
    }

    private async Task<Problem?> PauseAsync(HttpContext context)
    {
        var request = await JsonBody.ReadAsync(context, AdminJson.Http.PauseDocument, MaxBytes);
        if (request.Paused is not { } isPaused)
            return Problem.BadRequest("The field 'paused' is missing. Use true or false.");
        var ct = context.RequestAborted;
        await audit.RecordAsync(context, isPaused ? "paused self-healing" : "resumed self-healing", SetAsync(), _ => true);
        await context.Response.WriteAsJsonAsync(request, AdminJson.Http.PauseDocument, cancellationToken: ct);
        return null;

        async Task<bool> SetAsync()
        {
            await (isPaused ? members().PauseHealingAsync(ct) : members().ResumeHealingAsync(ct));
            return isPaused;
        }
    }

    private static string Node(string? given) => given?.Trim() switch
    {
        null => throw new ArgumentException("The field 'id' is missing. It names the node."),
        var id when NodeId.IsValid(id) => id,
        _ => throw new ArgumentException(
            $"The id is '{Excerpt.Of(given)}', which is no node id: 1 to {NodeId.MaxLength} characters of a-z A-Z 0-9 - _ ."),
    };
}
