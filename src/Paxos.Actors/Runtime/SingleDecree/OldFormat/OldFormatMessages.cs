using Akka.Actor;
using Paxos.Protocol.SingleDecree;

namespace Paxos.Actors.SingleDecree;

// Messages between the actors of the old format.

/// <summary>A message for the acceptor or the learner of one name.</summary>
internal sealed record ForInstance(string Role, string Name, object Message) : INoSerializationVerificationNeeded;

/// <summary>Answered by <see cref="Named"/> when the name is durable.</summary>
internal sealed record NameInstance(string Name) : INoSerializationVerificationNeeded;

internal sealed record Named : INoSerializationVerificationNeeded
{
    public static readonly Named Instance = new();
}

/// <summary>If the names cannot be read, there is no answer.</summary>
internal sealed record ReadNames(ulong After, int Max) : INoSerializationVerificationNeeded;

internal sealed record NamesRead(IReadOnlyList<(ulong Number, string Name)> Names, bool IsLast) : INoSerializationVerificationNeeded;

/// <summary>Answered by <see cref="InstanceRead"/>, or by <see cref="NotLoaded"/>.</summary>
/// <param name="MustLoad">True: only the instance's acceptor may answer, even if it must be started.</param>
internal sealed record ReadInstance(string Name, bool MustLoad = false) : INoSerializationVerificationNeeded;

/// <summary>The instance has no acceptor at the moment. So it has no write in progress, and the journal has all that it knows.</summary>
internal sealed record NotLoaded(string Name) : INoSerializationVerificationNeeded;

internal sealed record InstanceRead(string Name, InstanceCopy? Copy) : INoSerializationVerificationNeeded;

/// <summary>Answered by <see cref="CopyTaken"/> when the copy is durable.</summary>
internal sealed record TakeCopy(InstanceCopy Copy, uint Epoch) : INoSerializationVerificationNeeded;

internal sealed record CopyTaken(string Name) : INoSerializationVerificationNeeded;

/// <param name="IsSettled">True if all names of the page have a chosen value.</param>
internal sealed record PageRead(PageWanted Page, ulong Next, bool IsLast, IReadOnlyList<InstanceCopy> Items, bool IsSettled)
    : INoSerializationVerificationNeeded;

internal sealed record PageFailed(PageWanted Page) : INoSerializationVerificationNeeded;

internal sealed record PageTaken(CopiesArrived Page) : INoSerializationVerificationNeeded;
