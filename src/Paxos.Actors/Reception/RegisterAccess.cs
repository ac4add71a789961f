using Paxos.Actors.Exceptions;
using Paxos.Actors.Registers;
using Paxos.Actors.Users;
using Paxos.Protocol.Registers;

namespace Paxos.Actors.Reception;

/// <summary>Applies the permissions of a user to the commands for registers.</summary>
internal static class RegisterAccess
{
    private const int ClosesAtOnce = 64;

    /// <summary>Returns the command to propose. It uses only the user's own sessions, unless the user administers all keys.</summary>
    /// <param name="user">Null: the cluster has no users.</param>
    /// <exception cref="NotAppliedException">The user may not do this.</exception>
    public static RegisterCommand Authorize(User? user, RegisterCommand command)
    {
        if (user is null)
            return command;
        var usesSession = command.Session != 0 || command is RegisterCommand.OfSession;
        switch (command)
        {
            // Both branches are checked, so that the permission does not depend on the data.
            case RegisterCommand.Transaction transaction:
                // Otherwise a transaction without keys would pass no check.
                if (user is { Read.Count: 0, Write.Count: 0, Admin.Count: 0 } && transaction is { If: [], Then: [], Else: [] })
                    CallerCheck.Demand(user, Access.Read, "", isPrefix: true);
                foreach (var comparison in transaction.If)
                    CallerCheck.Demand(user, Access.Read, comparison.Key, isPrefix: false);
                foreach (var step in transaction.Steps)
                {
                    CallerCheck.Demand(user, step is RegisterCommand.Get ? Access.Read : Access.Write, step.Key, isPrefix: false);
                    usesSession |= step.Session != 0;
                }
                break;
            case RegisterCommand.OfSession when user.Write.Count + user.Admin.Count > 0:
                break;
            default:
                var access = command is RegisterCommand.ForgetFences ? Access.Admin : Access.Write;
                CallerCheck.Demand(user, access, command.Key, isPrefix: command is RegisterCommand.OfManyKeys);
                break;
        }
        if (!usesSession)
            return command;
        // The session of an admin has an owner too, so that it goes on if the admin gets fewer permissions.
        var isNamed = !user.May(Access.Admin, "", isPrefix: true) || (command is RegisterCommand.OpenSession && user.IsStored);
        return command with { User = isNamed ? user.Name : "" };
    }

    /// <summary>Closes the user's sessions that have a key which the user may not write. Renewals would keep such a key alive.</summary>
    public static async Task CloseForbiddenSessionsAsync(User user, ReplicatedRegisters registers, CancellationToken ct)
    {
        var forbidden = await registers.Calls.FindSessionsAsync(user.Name, key => !user.May(Access.Write, key, isPrefix: false), ct)
            .ConfigureAwait(false);
        foreach (var some in forbidden.Chunk(ClosesAtOnce))
            await Task.WhenAll(some.Select(CloseAsync)).ConfigureAwait(false);

        async Task CloseAsync(ulong session)
        {
            try
            {
                await registers.CloseSessionAsync(session, idempotencyKey: null, ct).ConfigureAwait(false);
            }
            catch (SessionExpiredException)
            {
                // The session has ended meanwhile.
            }
        }
    }

    /// <exception cref="NotAppliedException">The user may write no key.</exception>
    public static void DemandAnyWrite(User? user)
    {
        if (user is { Write.Count: 0, Admin.Count: 0 })
            CallerCheck.Demand(user, Access.Write, "", isPrefix: true);
    }
}
