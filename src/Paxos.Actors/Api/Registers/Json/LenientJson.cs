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
    /// <param name="onUnknown">Gets the path of the first property that the type lacks.</param>
    /// <param name="onUnreadable">Gets each property that the type has, but that is ignored because of its value.</param>
    public static T Read<T>(
        ReadOnlyMemory<byte> bytes, Func<ReadOnlyMemory<byte>, Action<string>?, T> read,
        Action<string>? onUnknown, Action<UnreadableProperty>? onUnreadable)
    {
        NameCorrections? names = null;
        try
        {
            names = new NameCorrections(LenientText.ToUtf8(bytes), typeof(T), JsonSerializerOptions.Default);
            return read(names.ApplyAll(), onUnknown);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            // Releases up to 0.3.0 ignore a name in another case, whatever its value is. A value that they can read must stay readable.
            if (IsReadable(bytes, typeof(T)))
                return names is null ? read(bytes, onUnknown) : ReadPartly();
            // A name has an invalid escape. The serializer reports that with its position.
            if (names is null && e is InvalidOperationException)
                return read(LenientText.ToUtf8(bytes), onUnknown);
            throw;
        }

        T ReadPartly()
        {
            var corrections = new NameCorrections(bytes, typeof(T), JsonSerializerOptions.Default, mayReject: true);
            var value = read(corrections.ApplyReadable(typeof(T), IsReadable), null);
            if (onUnreadable is not null)
                corrections.Rejected().ForEach(onUnreadable);
            // A rejected property must neither use up the warning for unknown properties, nor hide one.
            if (onUnknown is not null)
                FindUnknown<T>(corrections.WithoutRejected(), onUnknown);
            return value;
        }
    }

    private static void FindUnknown<T>(ReadOnlyMemory<byte> json, Action<string> onUnknown)
    {
        try
        {
            JsonSerializer.Deserialize<T>(json.Span, Complete);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            onUnknown((e as JsonException)?.Path ?? "$");
        }
    }

    private static bool IsReadable(ReadOnlyMemory<byte> bytes, Type type)
    {
        try
        {
            JsonSerializer.Deserialize(bytes.Span, type, JsonSerializerOptions.Default);
            return true;
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return false;
        }
    }
}
