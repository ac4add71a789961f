using Paxos.Actors.Exceptions;
using Paxos.Actors.Users;
using Paxos.Protocol.Registers;

namespace Paxos.Actors.Clients;

/// <summary>Applies the permissions of a user to the commands for registers.</summary>
internal static class RegisterAccess
{
    /// <summary>Returns the command to propose. It uses only the user's own sessions, unless the user administers all keys.</summary>
    /// <param name="user">Null: the cluster has no users.</param>
    /// <exception cref="NotAppliedException">The user may not do this.</exception>
    public static RegisterCommand Authorize(User? user, RegisterCommand command)
    {
        if (user is null)
            return command;
        var usesSession = command.Session != 0;
        switch (command)
        {
            // Both branches are checked, so that the permission does not depend on the data.
            case RegisterCommand.Transaction transaction:
                foreach (var comparison in transaction.If)
                    CallerCheck.Demand(user, Access.Read, comparison.Key);
                foreach (var step in transaction.Steps)
                {
                    CallerCheck.Demand(user, step is RegisterCommand.Get ? Access.Read : Access.Write, step.Key);
                    usesSession |= step.Session != 0;
                }
                break;
            case RegisterCommand.OfSession when user.Write.Count + user.Admin.Count > 0:
                break;
            default:
                CallerCheck.Demand(user, command is RegisterCommand.ForgetFences ? Access.Admin : Access.Write, command.Key);
                break;
        }
        return usesSession ? command with { User = user.May(Access.Admin, "") ? "" : user.Name } : command;
    }

    /// <exception cref="NotAppliedException">The user may write no key.</exception>
    public static void DemandAnyWrite(User? user)
    {
        if (user is { Write.Count: 0, Admin.Count: 0 })
            CallerCheck.Demand(user, Access.Write, "");
    }
}
