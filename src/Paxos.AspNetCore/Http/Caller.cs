using Paxos.Actors.Clients;
using Paxos.Actors.Registers;
using Paxos.Actors.Users;

namespace Paxos.AspNetCore.Http;

/// <summary>The user who sent a request.</summary>
internal sealed record Caller(User User, UserDirectory Users)
{
    /// <summary>True if the user was removed or changed since the request began.</summary>
    public bool HasLostAccess => !Users.Holds(User);

    /// <summary>Returns null if the cluster has no users.</summary>
    public static Caller? Of(HttpContext context) => context.Features.Get<Caller>();

    /// <summary>Runs a read that waits or streams, until the request is aborted or its user loses access.</summary>
    public static Task<T> WhileAllowedAsync<T>(HttpContext context, Func<CancellationToken, Task<T>> read) =>
        Of(context) is var (user, users)
            ? users.WhileHeldAsync(user, read, LostAccess, context.RequestAborted)
            : read(context.RequestAborted);

    /// <summary>Updates the list of users after a long wait. A node that was cut off may not know of the user's removal yet.</summary>
    public static async ValueTask RefreshAsync(HttpContext context, CancellationToken ct)
    {
        if (Of(context) is var (user, users) && !ReferenceEquals(user, User.BuiltIn))
            await users.FindAsync(user.Name, _ => true, mayBeRemoved: false, ct);
    }

    public static Exception LostAccess() =>
        new BadHttpRequestException("The user was removed during the request.", StatusCodes.Status401Unauthorized);

    /// <summary>Returns registers that check each command against the permissions of the request's user.</summary>
    public static ReplicatedRegisters Restrict(HttpContext context, ReplicatedRegisters registers) =>
        Of(context) is { User: var user } ? new(registers.Calls, command => RegisterAccess.Authorize(user, command)) : registers;
}
