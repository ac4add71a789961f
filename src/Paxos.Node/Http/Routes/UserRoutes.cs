using Paxos.Actors.Exceptions;
using Paxos.Actors.Reception;
using Paxos.Actors.Registers;
using Paxos.Actors.Users;

namespace Paxos.Node.Http;

/// <summary>
/// Serves <c>/v1/users</c>, <c>/v1/users/{name}</c> and <c>/v1/permissions/{name}</c>. A user who may administer some keys also manages
/// the users whose permissions are only for these keys.
/// </summary>
internal sealed class UserRoutes(UserDirectory users, IRegisterStore? registers, AuditLog audit)
{
    private const int MaxBytes = 64 * 1024;
    private const string JustChanged = "has just been changed. Look at it again.";

    private static readonly RequestInputs Keyed = new([], RepeatHeaders.WithKey);
    private static readonly RequestInputs KeyedBody = Keyed with { TakesBody = true };

    public void Map(IEndpointRouteBuilder app)
    {
        Resource.Map(app, UserPaths.All, Rule.SomeAdmin).GetAndHead(ListAsync);
        Resource.Map(app, UserPaths.Prefix, Rule.SomeAdmin, hasName: true).Put(AddAsync, KeyedBody).Delete(RemoveAsync, Keyed);
        Resource.Map(app, UserPaths.Permissions, Rule.SomeAdmin, hasName: true).Put(SetAsync, KeyedBody);
    }

    /// <summary>Maps the paths on a node that has no users, to say why they do not exist.</summary>
    public static void MapAbsent(IEndpointRouteBuilder app)
    {
        foreach (var path in (string[])[UserPaths.All, UserPaths.Prefix, UserPaths.Permissions])
        {
            Resource.Map(app, path, Rule.SomeAdmin).Otherwise(_ => Task.FromResult<Problem?>(
                Problem.NotFound("This node runs without --users, so it has no users. Start all nodes with --users.")));
        }
    }

    private async Task<Problem?> ListAsync(HttpContext context)
    {
        var all = await users.ReadAsync(context.RequestAborted);
        var managed = all.Values.Where(user => Refuse(context, user) is null).Select(user => user with { TokenHash = null });
        await context.Response.WriteAsJsonAsync(new UsersDocument([.. managed]), UserJson.Http.UsersDocument, cancellationToken: context.RequestAborted);
        return null;
    }

    private async Task<Problem?> AddAsync(HttpContext context)
    {
        var name = RequestTarget.Name(context);
        var user = await JsonBody.ReadAsync(context, UserJson.Http.User, MaxBytes);
        if (!string.IsNullOrEmpty(user.Name) && user.Name != name)
            RequestInputs.ReportUnused(context, "field 'name'", "the path names another user.");
        user = user with { Name = name, TokenHash = user.TokenHash?.Trim().ToLowerInvariant() };
        if (user.Problem is { } wrong)
            return Problem.BadRequest(wrong);
        return Refuse(context, user)
            ?? await ChangeAsync(context, new UserChange(name, null, user), "added", "exists already. Set its permissions, or remove it.");
    }

    private async Task<Problem?> SetAsync(HttpContext context)
    {
        var name = RequestTarget.Name(context);
        var given = await JsonBody.ReadAsync(context, UserJson.Http.PermissionsDocument, MaxBytes);
        var wanted = new User { Name = name, Read = given.Read!, Write = given.Write!, Admin = given.Admin! };
        if (wanted.Problem is { } wrong)
            return Problem.BadRequest(wrong);
        if ((await users.ReadAsync(context.RequestAborted)).GetValueOrDefault(name) is not { } before)
            return Problem.NoUser(name);
        if ((Refuse(context, wanted) ?? Refuse(context, before)) is { } forbidden)
            return forbidden;
        // The log compares the whole user, so the change never brings back the token of a user who was removed meanwhile.
        var change = new UserChange(name, before, wanted with { TokenHash = before.TokenHash });
        try
        {
            if (await ChangeAsync(context, change, "set the permissions of", JustChanged) is { } conflict)
                return conflict;
        }
        catch (KeyConflictException) when (change.After == before)
        {
            // An earlier copy of this request was applied. Its command was another one, because it found the old permissions.
            context.Response.StatusCode = StatusCodes.Status204NoContent;
        }
        await CloseForbiddenSessionsAsync(name);
        return null;
    }

    // The permissions have changed, so this goes on if the client disconnects.
    private async Task CloseForbiddenSessionsAsync(string name)
    {
        try
        {
            var all = await users.ReadAsync(CancellationToken.None);
            if (registers is ReplicatedRegisters replicated && all.TryGetValue(name, out var user))
                await RegisterAccess.CloseForbiddenSessionsAsync(user, replicated, CancellationToken.None);
        }
        catch (PaxosException e)
        {
            throw new OutcomeUnknownException(
                $"The permissions are set, but sessions with keys that {name} may not write may still be open. Repeat it. {e.Message}");
        }
    }

    private async Task<Problem?> RemoveAsync(HttpContext context)
    {
        var name = RequestTarget.Name(context);
        if ((await users.ReadAsync(context.RequestAborted)).GetValueOrDefault(name) is not { } user)
            return Problem.NoUser(name);
        return Refuse(context, user)
            ?? await ChangeAsync(context, new UserChange(name, user, null), "removed", JustChanged);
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
        // With the permissions from the beginning of the request, an admin could undo its own demotion.
        var caller = Caller.Of(context)!.Current();
        return caller.RefuseToManage(user) is { } missing ? Problem.Forbidden(missing) : null;
    }
}
