using Paxos.Actors.Exceptions;
using Paxos.Actors.Reception;
using Paxos.Actors.Registers;
using Paxos.Actors.Users;

namespace Paxos.AspNetCore.Http;

/// <summary>The user who sent a request.</summary>
/// <param name="User">With the permissions from the beginning of the request.</param>
/// <param name="Needed">The permission that the request needs for as long as it runs. Null: none, or the route checks it.</param>
internal sealed record Caller(User User, UserDirectory Users, (Access Access, string Key, bool IsPrefix)? Needed)
{
    /// <summary>Returns the user with the current permissions.</summary>
    /// <exception cref="BadHttpRequestException">The user was removed since the request began.</exception>
    public User Current() => Users.Current(User) ?? throw Removal();

    /// <summary>Returns why the request must end, or null if it is still permitted.</summary>
    public Exception? Loss()
    {
        if (Users.Current(User) is not { } current)
            return Removal();
        return Needed is var (access, key, isPrefix) && current.Refuse(access, key, isPrefix) is { } refusal
            ? new NotAppliedException(NotAppliedReason.Forbidden, refusal)
            : null;
    }

    /// <summary>Returns null if the cluster has no users.</summary>
    public static Caller? Of(HttpContext context) => context.Features.Get<Caller>();

    /// <summary>Checks a permission that only the route can name. The request needs it for as long as it runs.</summary>
    /// <exception cref="NotAppliedException">The user lacks the permission.</exception>
    public static void Demand(HttpContext context, Access access, string key)
    {
        if (Of(context) is not { } caller)
            return;
        CallerCheck.Demand(caller.User, access, key, isPrefix: false);
        context.Features.Set(caller with { Needed = (access, key, false) });
    }

    /// <summary>Runs a read that waits or streams, until the request is aborted or its user loses access.</summary>
    public static Task<T> WhileAllowedAsync<T>(HttpContext context, Func<CancellationToken, Task<T>> read) =>
        Of(context) is { } caller
            ? caller.Users.WhilePermittedAsync(read, caller.Loss, context.RequestAborted)
            : read(context.RequestAborted);

    /// <summary>Updates the list of users after a long wait. A node that was cut off may not know of the user's removal yet.</summary>
    public static async ValueTask RefreshAsync(HttpContext context, CancellationToken ct)
    {
        if (Of(context) is var (user, users, _) && !ReferenceEquals(user, User.BuiltIn))
            await users.FindAsync(user.Name, _ => true, mayBeRemoved: false, ct);
    }

    /// <summary>Returns registers that check each command against the permissions of the request's user.</summary>
    public static ReplicatedRegisters Restrict(HttpContext context, ReplicatedRegisters registers) =>
        Of(context)?.Current() is { } user ? new(registers.Calls, command => RegisterAccess.Authorize(user, command)) : registers;

    private static BadHttpRequestException Removal() => new("The user was removed.", StatusCodes.Status401Unauthorized);
}
