using Paxos.Actors.Log;
using Paxos.Actors.Settings;
using Paxos.Actors.State;
using Paxos.Actors.StateMachines;
using Paxos.Protocol;
using Paxos.Protocol.Leases;

namespace Paxos.Actors.Leases;

/// <summary>The group in whose log the leases are kept (<c>paxos.leases</c>).</summary>
internal static class LeaseGroup
{
    /// <summary>Reserved: no state machine of an app may have this name.</summary>
    public const string Name = ServiceGroups.Leases;

    public static HostedMachine Host(PaxosSettings settings)
    {
        // A node does not wait for this group. If the nodes turn the leases on one by one, the group has no quorum at first.
        var group = new LogGroup(new GroupId(Name), () => new LeaseMachine(), settings) { IsOptional = true };
        return new HostedMachine(group, new LogCalls(group, settings), Problem);
    }

    private static string? Problem(Value command)
    {
        try
        {
            return LeaseCommand.Decode(command).Problem;
        }
        catch (FormatException e)
        {
            return $"This is not a command for leases: {e.Message}.";
        }
    }
}

/// <summary>Gives access to the leases of the cluster.</summary>
internal interface ILeaseSource
{
    /// <summary>Calls for the <see cref="LeaseMachine"/>. Null: <c>paxos.leases</c> is off on this node.</summary>
    IMachineCalls? Leases { get; }

    /// <summary>The clock by which owners count the time of their leases.</summary>
    TimeProvider Clock { get; }
}
