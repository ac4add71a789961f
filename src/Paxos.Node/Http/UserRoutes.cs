using System.Text.Json;
using Paxos.Actors.Users;

namespace Paxos.Node.Http;

internal sealed record UsersDocument(IReadOnlyList<User> Users);

/// <summary>
/// Serves <c>/v1/users</c> and <c>/v1/users/{name}</c>. A user who may administer some keys also manages the users whose permissions are
/// only for these keys.
/// </summary>
internal sealed class UserRoutes(UserDirectory users, AuditLog audit)
{
    public const string All = "/v1/users";
    public const string Prefix = All + "/";
    private const int MaxBytes = 64 * 1024;

    public void Map(IEndpointRouteBuilder app)
    {
        Resource.Map(app, All, Rule.SomeAdmin).GetAndHead(ListAsync);
        Resource.Map(app, Prefix, Rule.SomeAdmin, hasName: true).Put(AddAsync).Delete(RemoveAsync);
    }

    private async Task<Problem?> ListAsync(HttpContext context)
    {
        var all = await users.ReadAsync(context.RequestAborted);
        var managed = all.Values.Where(user => Refuse(context, user) is null).Select(user => user with { TokenHash = null });
        await context.Response.WriteAsJsonAsync(new UsersDocument([.. managed]), Json.Http.UsersDocument, cancellationToken: context.RequestAborted);
        return null;
    }

    private async Task<Problem?> AddAsync(HttpContext context)
    {
        var name = RequestTarget.Name(context);
        if (await RequestBody.ReadAsync(context, MaxBytes) is not { } body)
            return Problem.BadRequest($"The body has more than {MaxBytes} bytes.");
        User? user;
        try
        {
            user = JsonSerializer.Deserialize(body, Json.Http.User);
        }
        catch (JsonException e)
        {
            return Problem.BadRequest($"The body is not the expected JSON: {e.Message}");
        }
        if (user is null)
            return Problem.BadRequest("The body is null. It must contain the permissions of the user.");
        user = user with { Name = name };
        if (user.Problem is { } wrong)
            return Problem.BadRequest(wrong);
        return Refuse(context, user)
            ?? await ChangeAsync(context, new UserChange(name, null, user), "added", "exists already. Remove it first.");
    }

    private async Task<Problem?> RemoveAsync(HttpContext context)
    {
        var name = RequestTarget.Name(context);
        if ((await users.ReadAsync(context.RequestAborted)).GetValueOrDefault(name) is not { } user)
            return Problem.NoUser(name);
        return Refuse(context, user)
            ?? await ChangeAsync(context, new UserChange(name, user, null), "removed", "has just been changed. Look at it again.");
    }

    private async Task<Problem?> ChangeAsync(HttpContext context, UserChange change, string what, string conflict)
    {
        var changing = users.ChangeAsync(change, context.RequestAborted);
        if (!await audit.RecordAsync(context, $"{what} user {change.Name}", changing, hasChanged => hasChanged))
            return Problem.UserConflict($"User {change.Name} {conflict}");
        context.Response.StatusCode = StatusCodes.Status204NoContent;
        return null;
    }

    private static Problem? Refuse(HttpContext context, User user)
    {
        var caller = Caller.Of(context)!.User;
        return user.Prefixes.Select(prefix => caller.Refuse(Access.Admin, prefix)).FirstOrDefault(refusal => refusal is not null) is { } missing
            ? Problem.Forbidden(missing)
            : null;
    }
}
