using Paxos.Protocol.Leases;

namespace Paxos.TestKit.Simulation;

/// <summary>A lease that a process holds or waits for, as the process knows it.</summary>
/// <param name="Now">Reads the clock of the owner, in milliseconds. It goes on while the owner is paused.</param>
internal sealed record HeldLease(string Lease, string Owner, ulong Ticket, LeaseHold Hold, Func<ulong> Now)
{
    /// <summary>True if the owner relies on the lease at this moment.</summary>
    public bool IsValid => Hold.IsValidAt(Now());

    public override string ToString() => $"{Owner} with token {Hold.Token}";
}
