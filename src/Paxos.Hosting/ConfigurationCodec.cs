using System.ComponentModel;
using System.Text;
using System.Text.Json;
using Microsoft.Extensions.Configuration.Json;
using Paxos.Actors.Registers;

namespace Paxos.Hosting;

/// <param name="Settings">By their paths below the register: empty for a single value, and such as ":a:b" in a document.</param>
[ImmutableObject(true)]
internal sealed record ConfigurationValue(IReadOnlyDictionary<string, string?> Settings);

/// <summary>Reads a register as a JSON document, a JSON string, or plain text.</summary>
internal sealed class ConfigurationCodec : ICodec<ConfigurationValue>
{
    private static readonly JsonReaderOptions Lenient = new()
    {
        CommentHandling = JsonCommentHandling.Skip,
        AllowTrailingCommas = true,
    };

    public ReadOnlyMemory<byte> Encode(ConfigurationValue value) =>
        throw new NotSupportedException("The configuration does not write registers.");

    public ConfigurationValue Decode(ReadOnlyMemory<byte> bytes)
    {
        if (bytes.Span.StartsWith(Encoding.UTF8.Preamble))
            bytes = bytes[Encoding.UTF8.Preamble.Length..];
        var text = Codecs.For<string>().Decode(bytes);
        var reader = new Utf8JsonReader(bytes.Span, Lenient);
        var first = JsonTokenType.None;
        try
        {
            reader.Read();
            first = reader.TokenType;
            reader.Skip();
            // It throws if more than comments follow.
            reader.Read();
            if (first is JsonTokenType.StartObject or JsonTokenType.StartArray or JsonTokenType.String)
                return new JsonSettings().Parse(text);
            // Before .NET 10, the provider reads it as an empty string.
            if (first is JsonTokenType.Null)
                return new(new Dictionary<string, string?> { [""] = null });
        }
        catch (JsonException) when (first is not (JsonTokenType.StartObject or JsonTokenType.StartArray))
        {
            // Only a document can be malformed. Any other text is a value.
        }
        return new(new Dictionary<string, string?> { [""] = text });
    }

    private sealed class JsonSettings() : JsonStreamConfigurationProvider(new JsonStreamConfigurationSource())
    {
        // The provider accepts only an object at the top.
        private const string Wrapper = "value";

        public ConfigurationValue Parse(string json)
        {
            using var stream = new MemoryStream(Encoding.UTF8.GetBytes($"{{\"{Wrapper}\":{json}\n}}"));
            Load(stream);
            return new(Data.ToDictionary(setting => setting.Key[Wrapper.Length..], setting => setting.Value));
        }
    }
}
