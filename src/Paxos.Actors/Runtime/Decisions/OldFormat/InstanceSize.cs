using Akka.Actor;
using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;

namespace Paxos.Actors.SingleDecree;

/// <summary>Tells <see cref="OldFormatSupervisor"/> the size of the value that the sender keeps in memory.</summary>
internal sealed record InstanceSize(int Bytes) : INoSerializationVerificationNeeded
{
    /// <summary>Returns null if the event has no value.</summary>
    public static InstanceSize? After(Event @event) => @event switch
    {
        ValueAccepted accepted => new InstanceSize(accepted.Value.Bytes.Length),
        ValueCopied copied => new InstanceSize(copied.Value.Bytes.Length),
        ValueChosen chosen => new InstanceSize(chosen.Value.Bytes.Length),
        _ => null,
    };
}
