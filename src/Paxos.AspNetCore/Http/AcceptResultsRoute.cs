namespace Paxos.AspNetCore.Http;

/// <summary>The body of <c>POST /v1/accept-results</c>.</summary>
internal sealed record AcceptRequest(string? Machine);

/// <param name="Nodes">The members whose replicas were withheld, and have accepted the results.</param>
internal sealed record AcceptedDocument(IReadOnlyList<string> Nodes);

/// <summary>Serves <c>POST /v1/accept-results</c>.</summary>
internal sealed class AcceptResultsRoute(Func<string, CancellationToken, Task<IReadOnlyList<string>>> accept, AuditLog audit)
{
    public const string Path = "/v1/accept-results";
    private const int MaxBytes = 4096;

    public void Map(IEndpointRouteBuilder app) => Resource.Map(app, Path, Rule.Admin).Post(AcceptAsync, RequestInputs.Body);

    private async Task<Problem?> AcceptAsync(HttpContext context)
    {
        var request = await JsonBody.ReadAsync(context, AdminJson.Http.AcceptRequest, MaxBytes);
        if (request.Machine?.Trim() is not { } machine)
            return Problem.BadRequest("The field 'machine' is missing. It names the state machine.");
        var ct = context.RequestAborted;
        var nodes = await audit.RecordAsync(
            context, $"accepted the results of the state machine {Excerpt.Of(machine)}", accept(machine, ct), all => all.Count > 0);
        await context.Response.WriteAsJsonAsync(new AcceptedDocument(nodes), AdminJson.Http.AcceptedDocument, cancellationToken: ct);
        return null;
    }
}
