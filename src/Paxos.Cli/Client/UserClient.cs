using System.Net;
using Paxos.Actors.Users;

namespace Paxos.Cli.Client;

/// <summary>Lists the users, or makes one change. Each request can be repeated at another node.</summary>
internal sealed class UserClient(NodeClient node)
{
    private readonly string idempotencyKey = RegisterClient.NewIdempotencyKey();
    private bool isUnknown;

    public Task<Answer> AddAsync(Uri endpoint, User user, CancellationToken ct) => ChangeAsync(
        () => new HttpRequestMessage(HttpMethod.Put, PathOf(endpoint, user.Name))
        {
            Content = JsonContent.Create(user, UserJson.Http.User),
        },
        ct);

    public Task<Answer> SetAsync(Uri endpoint, User user, CancellationToken ct)
    {
        var permissions = new PermissionsDocument(user.Read, user.Write, user.Admin);
        return ChangeAsync(
            () => new HttpRequestMessage(HttpMethod.Put, endpoint.At(UserPaths.Permissions + user.Name))
            {
                Content = JsonContent.Create(permissions, UserJson.Http.PermissionsDocument),
            },
            ct);
    }

    public Task<Answer> RemoveAsync(Uri endpoint, string name, CancellationToken ct) =>
        ChangeAsync(() => new HttpRequestMessage(HttpMethod.Delete, PathOf(endpoint, name)), ct);

    public Task<Answer> ListAsync(Uri endpoint, CancellationToken ct) => node.SendAsync(
        () => new HttpRequestMessage(HttpMethod.Get, endpoint.At(UserPaths.All)),
        async (response, token) =>
            response.StatusCode == HttpStatusCode.OK && await response.Content.ReadFromJsonAsync(UserJson.Http.UsersDocument, token) is { } users
                ? new Answer.Listed(users)
                : null,
        isWrite: false,
        ct);

    private async Task<Answer> ChangeAsync(Func<HttpRequestMessage> make, CancellationToken ct)
    {
        var answer = await SendAsync(make, ct);
        isUnknown |= answer is Answer.Unknown;
        // The earlier copy may have removed the user.
        return isUnknown && answer is Answer.NotChanged refusal ? new Answer.Unknown(refusal.Detail) : answer;
    }

    private Task<Answer> SendAsync(Func<HttpRequestMessage> make, CancellationToken ct) => node.SendAsync(
        () =>
        {
            var request = make();
            request.Headers.Add(RepeatHeaders.IdempotencyKey, idempotencyKey);
            return request;
        },
        async (response, token) => response.StatusCode switch
        {
            HttpStatusCode.NoContent => new Answer.Written(null),
            HttpStatusCode.Conflict or HttpStatusCode.NotFound when await NodeClient.ProblemAsync(response, token) is { } problem =>
                new Answer.NotChanged(problem.Detail),
            _ => null,
        },
        isWrite: true,
        ct);

    private static Uri PathOf(Uri endpoint, string name) => new(endpoint, UserPaths.Prefix + name);
}
