using System.Collections.Immutable;
using Google.Protobuf;
using Paxos.Protocol;

namespace Paxos.Actors.Wire;

/// <summary>The wire format of one log protocol. Each protocol needs one in <see cref="All"/>.</summary>
internal interface IProtocolFormat
{
    static ImmutableArray<IProtocolFormat> All { get; } = [new MultiPaxosFormat(), new RaftFormat()];

    bool TryWrite(Message message, Proto.Envelope proto);

    /// <summary>Returns null if the message belongs to another protocol.</summary>
    Message? TryRead(Proto.Envelope proto);

    (string Manifest, IMessage Payload)? TryWrite(Event @event);

    Event? TryRead(string manifest, ReadOnlySpan<byte> bytes);
}
