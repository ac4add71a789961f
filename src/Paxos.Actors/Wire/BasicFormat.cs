using System.Buffers.Binary;
using System.Collections.Immutable;
using Google.Protobuf;
using Google.Protobuf.Collections;
using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;
using Paxos.Remoting.Wire;

namespace Paxos.Actors.Wire;

internal static class BasicFormat
{
    public static Proto.Ballot ToProto(this Ballot ballot) => new() { Round = ballot.Round, Node = ballot.Node.ToString() };

    public static Ballot FromProto(this Proto.Ballot? ballot) => ballot switch
    {
        null => throw new FormatException("a ballot is missing"),
        { Round: 0, Node: "" } => Ballot.None,
        _ => new Ballot(ballot.Round, new NodeId(ballot.Node)),
    };

    // The bytes of a value never change, so they are not copied.
    public static ByteString ToProto(this Value value) => Attachments.Wrap(value.Bytes);

    public static Value FromProto(this ByteString bytes) => new(bytes.Memory);

    public static Proto.Proposal? ToProto(this Proposal? proposal) =>
        proposal is { } p ? new Proto.Proposal { Ballot = p.Ballot.ToProto(), Value = p.Value.ToProto() } : null;

    public static Proposal? FromProto(this Proto.Proposal? proposal) =>
        proposal is null ? null : new Proposal(proposal.Ballot.FromProto(), proposal.Value.FromProto());

    public static Proto.Member ToProto(this Member member) =>
        new() { Id = member.Id.ToString(), Incarnation = member.Incarnation.ToProto() };

    public static Member FromProto(this Proto.Member? member) => member is null
        ? throw new FormatException("a member is missing")
        : new Member(new NodeId(member.Id), member.Incarnation.ToIncarnation());

    public static ByteString ToProto(this Incarnation incarnation)
    {
        if (incarnation == default)
            return ByteString.Empty;
        var bytes = new byte[16];
        BinaryPrimitives.WriteUInt128BigEndian(bytes, incarnation.Number);
        return UnsafeByteOperations.UnsafeWrap(bytes);
    }

    public static Incarnation ToIncarnation(this ByteString bytes) => bytes.Length switch
    {
        0 => default,
        16 => new Incarnation(BinaryPrimitives.ReadUInt128BigEndian(bytes.Span)),
        _ => throw new FormatException($"the incarnation (the id of a node's data) has {bytes.Length} bytes, but must have 16"),
    };

    public static NodeId ToNodeId(string id) => new(id);

    public static EquatableArray<T> Convert<TProto, T>(this RepeatedField<TProto> items, Func<TProto, T> convert)
        where T : IEquatable<T>
    {
        var converted = ImmutableArray.CreateBuilder<T>(items.Count);
        foreach (var item in items)
            converted.Add(convert(item));
        return converted.MoveToImmutable();
    }

    public static Proto.Burst? ToProto(this Burst burst) => burst == default ? null : new() { End = burst.End, IsFirst = burst.IsFirst };

    public static Burst FromProto(this Proto.Burst? burst) => burst is null ? default : new Burst(burst.End, burst.IsFirst);
}
