using System.Net;
using System.Text.Json.Serialization.Metadata;

namespace Paxos.Cli.Client;

/// <summary>
/// Asks nodes to found the cluster, or to change the members or the leader. After an unknown outcome, no other node is asked.
/// </summary>
internal sealed class MemberClient(NodeClient node)
{
    private bool isUnknown;

    public Task<Answer> InitAsync(Uri endpoint, CancellationToken ct) => SendAsync(
        endpoint.At(MemberRoutes.Init),
        content: null,
        AdminJson.Http.InitDocument,
        result => new Answer.Document<InitDocument>(result),
        ct);

    public Task<Answer> ChangeAsync(Uri endpoint, MemberRequest request, CancellationToken ct) => SendAsync(
        endpoint.At(MemberRoutes.Members),
        JsonContent.Create(request, AdminJson.Http.MemberRequest),
        AdminJson.Http.ConfigurationDocument,
        configuration => new Answer.Changed(configuration),
        ct);

    public Task<Answer> TransferAsync(Uri endpoint, LeaderRequest request, CancellationToken ct) => SendAsync(
        endpoint.At(MemberRoutes.Leader),
        JsonContent.Create(request, AdminJson.Http.LeaderRequest),
        AdminJson.Http.LeaderDocument,
        leader => new Answer.Led(leader),
        ct);

    public Task<Answer> PauseAsync(Uri endpoint, PauseDocument request, CancellationToken ct) => SendAsync(
        endpoint.At(MemberRoutes.Healing),
        JsonContent.Create(request, AdminJson.Http.PauseDocument),
        AdminJson.Http.PauseDocument,
        state => new Answer.Document<PauseDocument>(state),
        ct);

    public Task<Answer> AcceptAsync(Uri endpoint, AcceptRequest request, CancellationToken ct) => SendAsync(
        endpoint.At(AcceptResultsRoute.Path),
        JsonContent.Create(request, AdminJson.Http.AcceptRequest),
        AdminJson.Http.AcceptedDocument,
        result => new Answer.Document<AcceptedDocument>(result),
        ct);

    private async Task<Answer> SendAsync<T>(
        Uri target, HttpContent? content, JsonTypeInfo<T> type, Func<T, Answer> done, CancellationToken ct)
        where T : class
    {
        // If the first node has made the change, another node would refuse it.
        if (isUnknown)
            return new Answer.Unknown("not asked, because the change may have been made already");
        var answer = await node.SendAsync(
            () => new HttpRequestMessage(HttpMethod.Post, target) { Content = content },
            async (response, token) => response.StatusCode switch
            {
                HttpStatusCode.OK when await response.Content.ReadFromJsonAsync(type, token) is { } document => done(document),
                HttpStatusCode.Conflict when await NodeClient.ProblemAsync(response, token) is { } problem => new Answer.NotChanged(problem.Detail),
                _ => null,
            },
            isWrite: true,
            ct);
        isUnknown = answer is Answer.Unknown;
        return answer;
    }
}
