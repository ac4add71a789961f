using System.Text;
using System.Text.Unicode;

namespace Paxos.Protocol.Registers;

internal static class RegisterFormat
{
    public delegate T Reading<T>(Value whole, ref CanonicalReader reader);

    /// <exception cref="FormatException">The bytes are not exactly one valid value.</exception>
    public static T Decode<T>(Value value, Reading<T> read)
    {
        var reader = new CanonicalReader(value.Bytes.Span);
        var decoded = read(value, ref reader);
        return reader.Remaining == 0 ? decoded : throw new FormatException($"{reader.Remaining} bytes too many");
    }

    public static void Write(CanonicalWriter writer, ulong? number)
    {
        writer.Flag(number.HasValue);
        if (number is { } present)
            writer.Number(present);
    }

    public static ulong? Number(ref CanonicalReader reader) => reader.Flag() ? reader.Number() : null;

    public static string Text(ref CanonicalReader reader) => Encoding.UTF8.GetString(Utf8Text(ref reader));

    public static ReadOnlySpan<byte> Utf8Text(scoped ref CanonicalReader reader)
    {
        var bytes = reader.Bytes();
        // The decoder replaces all invalid bytes by the same character, so two different keys could become equal.
        return Utf8.IsValid(bytes) ? bytes : throw new FormatException("not UTF-8");
    }

    /// <summary>Reads the next bytes without a copy.</summary>
    public static Value Value(Value whole, ref CanonicalReader reader)
    {
        var length = reader.Bytes().Length;
        return new Value(whole.Bytes.Slice(whole.Bytes.Length - reader.Remaining - length, length));
    }
}
