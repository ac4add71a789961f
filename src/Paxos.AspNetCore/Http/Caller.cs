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

    /// <summary>Returns registers that check each command against the permissions of the request's user.</summary>
    public static ReplicatedRegisters Restrict(HttpContext context, ReplicatedRegisters registers) =>
        Of(context) is { User: var user } ? new(registers.Calls, command => RegisterAccess.Authorize(user, command)) : registers;
}
