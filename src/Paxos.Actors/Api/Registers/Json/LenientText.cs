using System.Text;

namespace Paxos.Actors.Registers.Json;

/// <summary>Reads the encodings in which editors and shells save a JSON file.</summary>
internal static class LenientText
{
    // UTF-32 comes first, because its little-endian mark begins with the mark of UTF-16.
    private static readonly Encoding[] Wide =
    [
        new UTF32Encoding(bigEndian: false, byteOrderMark: true, throwOnInvalidCharacters: true),
        new UTF32Encoding(bigEndian: true, byteOrderMark: true, throwOnInvalidCharacters: true),
        new UnicodeEncoding(bigEndian: false, byteOrderMark: true, throwOnInvalidBytes: true),
        new UnicodeEncoding(bigEndian: true, byteOrderMark: true, throwOnInvalidBytes: true),
    ];

    /// <summary>Returns the text as UTF-8 without a byte order mark. Bytes without a mark count as UTF-8.</summary>
    /// <exception cref="DecoderFallbackException">The bytes do not have the encoding that their mark names.</exception>
    public static ReadOnlyMemory<byte> ToUtf8(ReadOnlyMemory<byte> bytes)
    {
        if (bytes.Span.StartsWith(Encoding.UTF8.Preamble))
            return bytes[Encoding.UTF8.Preamble.Length..];
        foreach (var encoding in Wide)
        {
            if (bytes.Span.StartsWith(encoding.Preamble))
                return Encoding.UTF8.GetBytes(encoding.GetString(bytes.Span[encoding.Preamble.Length..]));
        }
        return bytes;
    }
}
