using Paxos.Protocol;
using Paxos.Protocol.Log;

namespace Paxos.Verification.Tests.FixedLeader;

/// <summary>Leader to all members: keep this entry. All slots up to <paramref name="ChosenThrough"/> are chosen.</summary>
internal sealed record Store(ulong Slot, Entry Entry, ulong ChosenThrough) : Message
{
    public override string ToString() => $"Store({Slot}: {Entry})";
}

/// <summary>Member to leader: the entry of this slot is on disk.</summary>
internal sealed record Stored(ulong Slot) : Message
{
    public override string ToString() => $"Stored({Slot})";
}

/// <summary>Leader to all members: all slots up to this one are chosen.</summary>
internal sealed record Final(ulong Through) : Message
{
    public override string ToString() => $"Final({Through})";
}

/// <param name="ChosenThrough">A hint: the last slot that the node knew to be chosen.</param>
internal sealed record EntryStored(ulong Slot, Entry Entry, ulong ChosenThrough) : Event
{
    public override string ToString() => $"EntryStored({Slot}: {Entry})";
}

internal sealed record StoreTrimmed(ulong Through) : Event
{
    public override string ToString() => $"StoreTrimmed({Through})";
}
