using Paxos.Actors.Users;

namespace Paxos.Node.Http;

/// <summary>
/// Serves <c>/v1/users</c> and <c>/v1/users/{name}</c>. A user who may administer some keys also manages the users whose permissions are
/// only for these keys.
/// </summary>
internal sealed class UserRoutes(UserDirectory users, AuditLog audit)
{
    public const string All = "/v1/users";
    public const string Prefix = All + "/";
    private const int MaxBytes = 64 * 1024;

    private static readonly RequestInputs Keyed = new([], RepeatHeaders.WithKey);

    public void Map(IEndpointRouteBuilder app)
    {
        Resource.Map(app, All, Rule.SomeAdmin).GetAndHead(ListAsync);
        Resource.Map(app, Prefix, Rule.SomeAdmin, hasName: true).Put(AddAsync, Keyed).Delete(RemoveAsync, Keyed);
    }

    /// <summary>Maps the paths on a node that has no users, to say why they do not exist.</summary>
    public static void MapAbsent(IEndpointRouteBuilder app)
    {
        foreach (var path in (string[])[All, Prefix])
        {
            Resource.Map(app, path, Rule.SomeAdmin).Otherwise(_ => Task.FromResult<Problem?>(
                Problem.NotFound("This node runs without --users, so it has no users. Start all nodes with --users.")));
        }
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
        var user = await JsonBody.ReadAsync(context, Json.Http.User, MaxBytes);
        if (!string.IsNullOrEmpty(user.Name) && user.Name != name)
            RequestInputs.Warn(context, "The field 'name' was ignored, because the path names the user.");
        user = user with { Name = name, TokenHash = user.TokenHash?.Trim().ToLowerInvariant() };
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
        var changing = users.ChangeAsync(
            change, context.RequestAborted, RegisterInputs.IdempotencyKey(context), RepeatHeaders.OptionsOf(context));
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
