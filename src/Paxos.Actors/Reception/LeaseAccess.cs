using Paxos.Actors.Exceptions;
using Paxos.Actors.Users;
using Paxos.Protocol;
using Paxos.Protocol.Leases;

namespace Paxos.Actors.Reception;

/// <summary>Applies the permissions of a user to leases. They cover the name of a lease like a key.</summary>
internal static class LeaseAccess
{
    private static readonly string Leases = LeaseMachine.TopicOf("");

    /// <summary>Returns the command to propose, which changes only leases that the user may write.</summary>
    /// <param name="command">A valid <see cref="LeaseCommand"/>.</param>
    /// <exception cref="NotAppliedException">The user may not do this.</exception>
    public static Value DemandWrite(User? user, Value command)
    {
        if (LeaseCommand.IsEnd(command))
            CallerCheck.Demand(user, Access.Admin, ((LeaseCommand.End)LeaseCommand.Decode(command)).Name, isPrefix: false);
        if (user is null || LeaseCommand.IsEnd(command) || user.May(Access.Write, "", isPrefix: true))
            return command;
        var decoded = LeaseCommand.Decode(command);
        string[] permissions = [.. user.Write, .. user.Admin];
        if (decoded is LeaseCommand.Renew or LeaseCommand.Release && permissions.Length > 0)
            return new LeaseCommand.Restricted([.. permissions], decoded).Encode();
        CallerCheck.Demand(user, Access.Write, decoded is LeaseCommand.Acquire { Name: var name } ? name : "", isPrefix: false);
        return command;
    }

    /// <inheritdoc cref="DemandWrite"/>
    public static void DemandRead(User? user, Value question) =>
        CallerCheck.Demand(user, Access.Read, LeaseMachine.NameIn(question), isPrefix: LeaseListing.RangeIn(question) is not null);

    /// <param name="isPrefix">True: all topics that begin with this one.</param>
    /// <inheritdoc cref="DemandWrite"/>
    public static void DemandWatch(User? user, string topic, bool isPrefix)
    {
        var isLease = topic.StartsWith(Leases, StringComparison.Ordinal);
        // The other topics belong to processes. Only the process itself knows the random number in the name of its topic.
        if (isLease || isPrefix)
            CallerCheck.Demand(user, Access.Read, isLease ? topic[Leases.Length..] : "", isPrefix);
    }
}
