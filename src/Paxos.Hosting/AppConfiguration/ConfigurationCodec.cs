using System.Globalization;
using System.Text;
using System.Text.Json;

namespace Paxos.Hosting.AppConfiguration;

/// <summary>Reads one register as a JSON document, a JSON string, or plain text.</summary>
/// <param name="roomBytes">The part of the budget that is free.</param>
internal sealed class ConfigurationCodec(long roomBytes)
{
    private const int BytesOfRegister = 128;
    private const int BytesOfSetting = 160;

    // If the encoding had no BOM of its own, a BOM would make the reader change to a lenient UTF-8.
    private static readonly UTF8Encoding StrictUtf8 = new(encoderShouldEmitUTF8Identifier: true, throwOnInvalidBytes: true);

    private static readonly JsonReaderOptions Lenient = new()
    {
        CommentHandling = JsonCommentHandling.Skip,
        AllowTrailingCommas = true,
    };

    /// <summary>The memory of the decoded settings. Each counts with its whole path, because the binder creates that string.</summary>
    public long Bytes { get; private set; }

    /// <exception cref="FormatException">The value is not text, or is a malformed document.</exception>
    /// <exception cref="InvalidDataException">The settings need more than the room.</exception>
    public Setting Decode(ReadOnlyMemory<byte> bytes, int pathLength)
    {
        try
        {
            using var reader = new StreamReader(new ReadOnlyMemoryStream(bytes), StrictUtf8);
            Count(BytesOfRegister);
            return Parse(reader.ReadToEnd(), pathLength);
        }
        catch (DecoderFallbackException e)
        {
            throw new FormatException("The value is neither UTF-8, nor UTF-16 with a BOM.", e);
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            throw new FormatException($"{e.Message} Text that begins with [ or {{ needs JSON quotes.", e);
        }
    }

    private Setting Parse(string text, int pathLength)
    {
        var reader = new Utf8JsonReader(Encoding.UTF8.GetBytes(text), Lenient);
        var (first, setting) = (JsonTokenType.None, NewSetting(pathLength));
        try
        {
            reader.Read();
            first = reader.TokenType;
            var root = JsonElement.ParseValue(ref reader);
            // It throws if more than comments follow.
            reader.Read();
            if (first is JsonTokenType.StartObject or JsonTokenType.StartArray or JsonTokenType.String or JsonTokenType.Null)
            {
                Fill(setting, root, "", pathLength);
                return setting;
            }
        }
        catch (JsonException) when (first is not (JsonTokenType.StartObject or JsonTokenType.StartArray))
        {
            // Only a document can be malformed. Any other text is a value.
        }
        SetValue(setting, "", text switch { [.. var line, '\r', '\n'] => line, [.. var line, '\n'] => line, _ => text });
        return setting;
    }

    // .NET's provider for JSON files gives the same texts, but cannot stop at a budget.
    private void Fill(Setting setting, JsonElement element, string name, int pathLength)
    {
        if (element.ValueKind is not (JsonValueKind.Object or JsonValueKind.Array))
        {
            SetValue(setting, name, element.ValueKind is JsonValueKind.Null ? null : element.ToString());
            return;
        }
        setting.IsArray |= element.ValueKind is JsonValueKind.Array;
        setting.Children ??= new(StringComparer.OrdinalIgnoreCase);
        var members = element.ValueKind is JsonValueKind.Array
            ? element.EnumerateArray().Select((item, index) => (index.ToString(CultureInfo.InvariantCulture), item))
            // A typed register stores null for a property that overrides nothing.
            : element.EnumerateObject().Where(each => each.Value.ValueKind != JsonValueKind.Null).Select(each => (each.Name, each.Value));
        foreach (var (key, value) in members)
        {
            var (child, length) = (setting, pathLength);
            foreach (var segment in key.Split(':'))
            {
                var siblings = child.Children ??= new(StringComparer.OrdinalIgnoreCase);
                length += 1 + segment.Length;
                if (!siblings.TryGetValue(segment, out child))
                    siblings.Add(segment, child = NewSetting(length));
            }
            Fill(child, value, key, length);
        }
        if (setting.Children.Count == 0)
            SetValue(setting, name, setting.IsArray ? "" : null);
    }

    private void SetValue(Setting setting, string name, string? value)
    {
        if (setting.HasValue)
            throw new FormatException($"The document has the key '{name}' twice.");
        Count(2L * (value?.Length ?? 0));
        (setting.HasValue, setting.Value) = (true, value);
    }

    private Setting NewSetting(int pathLength)
    {
        Count(BytesOfSetting + (2L * pathLength));
        return new Setting();
    }

    private void Count(long bytes)
    {
        if ((Bytes += bytes) > roomBytes)
            throw new InvalidDataException("The settings of all registers would exceed paxos.configuration-bytes.");
    }
}
