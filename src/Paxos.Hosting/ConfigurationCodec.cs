using System.Text;
using System.Text.Json;
using Microsoft.Extensions.Configuration.Json;

namespace Paxos.Hosting;

/// <param name="Settings">By their paths below the register: empty for a single value, and such as ":a:b" in a document.</param>
/// <param name="Arrays">The paths of the outermost arrays.</param>
internal sealed record ConfigurationValue(KeyValuePair<string, string?>[] Settings, string[] Arrays);

/// <summary>Reads a register as a JSON document, a JSON string, or plain text.</summary>
internal static class ConfigurationCodec
{
    // Each setting repeats its whole path, so a document of 40 KB could otherwise need gigabytes.
    private const int MaxSettings = 100_000;
    private const int MaxPathCharacters = 10_000_000;

    // If the encoding had no BOM of its own, a BOM would make the reader change to a lenient UTF-8.
    private static readonly UTF8Encoding StrictUtf8 = new(encoderShouldEmitUTF8Identifier: true, throwOnInvalidBytes: true);

    private static readonly JsonReaderOptions Lenient = new()
    {
        CommentHandling = JsonCommentHandling.Skip,
        AllowTrailingCommas = true,
    };

    /// <exception cref="FormatException">The value is not text, or is a malformed document.</exception>
    public static ConfigurationValue Decode(ReadOnlyMemory<byte> bytes)
    {
        try
        {
            using var reader = new StreamReader(new ReadOnlyMemoryStream(bytes), StrictUtf8);
            return Parse(reader.ReadToEnd());
        }
        catch (DecoderFallbackException e)
        {
            throw new FormatException("The value is neither UTF-8, nor UTF-16 with a BOM.", e);
        }
        catch (InvalidDataException e)
        {
            throw new FormatException(e.Message, e);
        }
        catch (Exception e) when (e is JsonException or FormatException or InvalidOperationException)
        {
            throw new FormatException($"{e.Message} Text that begins with [ or {{ needs JSON quotes.", e);
        }
    }

    private static ConfigurationValue Parse(string text)
    {
        var reader = new Utf8JsonReader(Encoding.UTF8.GetBytes(text), Lenient);
        var first = JsonTokenType.None;
        try
        {
            reader.Read();
            first = reader.TokenType;
            var root = JsonElement.ParseValue(ref reader);
            // It throws if more than comments follow.
            reader.Read();
            var (settings, characters) = (0L, 0L);
            Measure(root, pathLength: 0, ref settings, ref characters);
            if (settings > MaxSettings || characters > MaxPathCharacters)
                throw new InvalidDataException($"A document may have {MaxSettings} settings, and {MaxPathCharacters} path characters.");
            if (first is JsonTokenType.StartObject or JsonTokenType.StartArray or JsonTokenType.String or JsonTokenType.Null)
                return new(new JsonSettings().Parse(text), [.. ArraysIn(root, "")]);
        }
        catch (JsonException) when (first is not (JsonTokenType.StartObject or JsonTokenType.StartArray))
        {
            // Only a document can be malformed. Any other text is a value.
        }
        return new([new("", text switch { [.. var line, '\r', '\n'] => line, [.. var line, '\n'] => line, _ => text })], []);
    }

    private static void Measure(JsonElement element, int pathLength, ref long settings, ref long characters)
    {
        (settings, characters) = (settings + 1, characters + pathLength);
        if (element.ValueKind is JsonValueKind.Array)
        {
            foreach (var item in element.EnumerateArray())
                Measure(item, pathLength + ":0".Length, ref settings, ref characters);
        }
        else if (element.ValueKind is JsonValueKind.Object)
        {
            foreach (var member in element.EnumerateObject())
                Measure(member.Value, pathLength + 1 + member.Name.Length, ref settings, ref characters);
        }
    }

    private static IEnumerable<string> ArraysIn(JsonElement element, string path) => element.ValueKind switch
    {
        JsonValueKind.Array => [path],
        JsonValueKind.Object => element.EnumerateObject().SelectMany(member => ArraysIn(member.Value, $"{path}:{member.Name}")),
        _ => [],
    };

    private sealed class JsonSettings() : JsonStreamConfigurationProvider(new JsonStreamConfigurationSource())
    {
        // The provider accepts only an object at the top.
        private const string Wrapper = "value";

        public KeyValuePair<string, string?>[] Parse(string json)
        {
            using var stream = new MemoryStream(Encoding.UTF8.GetBytes($"{{\"{Wrapper}\":{json}\n}}"));
            Load(stream);
            return [.. Data.Select(setting => KeyValuePair.Create(setting.Key[Wrapper.Length..], setting.Value))];
        }
    }
}
