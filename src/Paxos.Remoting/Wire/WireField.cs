using Google.Protobuf;

namespace Paxos.Remoting.Wire;

/// <summary>The place of a field in a Protocol Buffers message.</summary>
/// <param name="LengthAt">The position of the length. Without a length, it is the same as <paramref name="ContentAt"/>.</param>
internal readonly record struct WireField(int Number, WireFormat.WireType Type, int LengthAt, int ContentAt, int End)
{
    /// <summary>Reads the field at a position, and moves the position to the next field.</summary>
    /// <exception cref="InvalidDataException">The message is invalid.</exception>
    public static WireField Next(ReadOnlySpan<byte> message, ref int at)
    {
        var tag = (uint)Varint(message, ref at);
        var type = WireFormat.GetTagWireType(tag);
        var (lengthAt, contentAt) = (at, at);
        switch (type)
        {
            case WireFormat.WireType.Varint:
                Varint(message, ref at);
                break;
            case WireFormat.WireType.Fixed32:
                at += sizeof(uint);
                break;
            case WireFormat.WireType.Fixed64:
                at += sizeof(ulong);
                break;
            case WireFormat.WireType.LengthDelimited:
                var length = (int)Varint(message, ref at);
                contentAt = at;
                at = length >= 0 && length <= message.Length - at ? at + length : throw Invalid();
                break;
            default:
                throw Invalid();
        }
        return at <= message.Length
            ? new WireField(WireFormat.GetTagFieldNumber(tag), type, lengthAt, contentAt, at)
            : throw Invalid();
    }

    /// <summary>Returns the field that contains the byte at this position.</summary>
    /// <exception cref="InvalidDataException">The message is invalid.</exception>
    public static WireField Around(ReadOnlySpan<byte> message, int position)
    {
        var at = 0;
        while (true)
        {
            var field = Next(message, ref at);
            if (position < field.End)
                return field;
        }
    }

    public static byte[] EncodeLength(int length)
    {
        var bytes = new byte[CodedOutputStream.ComputeLengthSize(length)];
        using var output = new CodedOutputStream(bytes);
        output.WriteLength(length);
        return bytes;
    }

    /// <inheritdoc cref="Next"/>
    public static ulong Varint(ReadOnlySpan<byte> bytes, ref int at)
    {
        const int MaxBits = 70;
        var value = 0UL;
        for (var shift = 0; shift < MaxBits && at < bytes.Length; shift += 7)
        {
            var next = bytes[at++];
            value |= (ulong)(next & 0x7F) << shift;
            if (next < 0x80)
                return value;
        }
        throw Invalid();
    }

    public static InvalidDataException Invalid() => new("it sent a frame that is not valid");
}
