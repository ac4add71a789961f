using System.Text.Json;
using System.Text.Json.Serialization;

namespace Paxos.Actors.Registers.Json;

/// <summary>Reads JSON as people and other programs write it. Whatever the default options can read stays readable.</summary>
internal static class LenientJson
{
    public static JsonSerializerOptions Options =>
        field ??= new(JsonSerializerOptions.Default) { ReadCommentHandling = JsonCommentHandling.Skip, AllowTrailingCommas = true };

    /// <summary>Like <see cref="Options"/>, but refuses a property that the type lacks.</summary>
    public static JsonSerializerOptions Complete => field ??= new(Options) { UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow };

    /// <param name="read">Deserializes UTF-8 with <see cref="Options"/>.</param>
    public static T Read<T>(ReadOnlyMemory<byte> bytes, Func<ReadOnlyMemory<byte>, T> read)
    {
        NameCorrections? names = null;
        try
        {
            names = new NameCorrections(LenientText.ToUtf8(bytes), typeof(T), JsonSerializerOptions.Default);
            return read(names.ApplyAll());
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            // Releases up to 0.3.0 ignore a name in another case, whatever its value is. A value that they can read must stay readable.
            if (IsReadable<T>(bytes))
                return read(names?.ApplyWhile(IsReadable<T>) ?? bytes);
            // The text of a name has invalid bytes. The serializer reports that with its position.
            if (names is null && e is InvalidOperationException)
                return read(LenientText.ToUtf8(bytes));
            throw;
        }
    }

    private static bool IsReadable<T>(ReadOnlyMemory<byte> bytes)
    {
        try
        {
            JsonSerializer.Deserialize<T>(bytes.Span, JsonSerializerOptions.Default);
            return true;
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return false;
        }
    }
}
