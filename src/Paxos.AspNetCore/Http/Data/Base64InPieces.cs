using System.Text.Json;
using System.Text.Json.Serialization;

namespace Paxos.AspNetCore.Http;

/// <summary>
/// Writes the same text as the default converter, but needs no large buffer. Such a buffer would come from .NET's shared pool, which keeps
/// one of each size for each thread, outside the memory budget.
/// </summary>
internal sealed class Base64InPieces : JsonConverter<ReadOnlyMemory<byte>>
{
    // Each piece gives 4 KiB of text, so little room is left unused at the end of a socket's buffer.
    private const int PieceBytes = 3 * 1024;

    public override ReadOnlyMemory<byte> Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        reader.TokenType == JsonTokenType.Null ? default : reader.GetBytesFromBase64();

    public override void Write(Utf8JsonWriter writer, ReadOnlyMemory<byte> value, JsonSerializerOptions options)
    {
        var rest = value.Span;
        for (; rest.Length > PieceBytes; rest = rest[PieceBytes..])
            writer.WriteBase64StringSegment(rest[..PieceBytes], isFinalSegment: false);
        writer.WriteBase64StringSegment(rest, isFinalSegment: true);
    }
}
