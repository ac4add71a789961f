using System.Text.Json;
using System.Text.Json.Serialization;
using Paxos.Actors.Registers.Json;

namespace Paxos.Actors.Registers;

/// <summary>
/// Encodes values with System.Text.Json, and refuses a value that would not be read back whole. With the default options, it is the default
/// codec of all types except strings and bytes.
/// </summary>
/// <example><code>new JsonCodec&lt;(string, int)&gt;(new JsonSerializerOptions { IncludeFields = true })</code></example>
public sealed class JsonCodec<T> : ICodec<T>
{
    private readonly JsonSerializerOptions options;

    /// <param name="options">Null: the defaults of System.Text.Json. They must be the same on all nodes, and cannot be changed afterwards.</param>
    /// <exception cref="InvalidOperationException">Reflection is off, and the options have no resolver of their own.</exception>
    public JsonCodec(JsonSerializerOptions? options = null)
    {
        if (!JsonSerializer.IsReflectionEnabledByDefault && options?.TypeInfoResolver is null)
        {
            throw new InvalidOperationException(
                $"The type {typeof(T).Name} is stored as JSON, but this app has turned reflection off in System.Text.Json. Set the "
                + "project's property JsonSerializerIsReflectionEnabledByDefault to true. A file-based app needs the line "
                + "'#:property PublishAot=false'.");
        }
        this.options = options ?? JsonSerializerOptions.Default;
        this.options.MakeReadOnly(populateMissingResolver: true);
    }

    /// <summary>Why some values of the type would not be read back whole, or null.</summary>
    internal string? TypeProblem => new TypeCheck(options).Problem(typeof(T));

    private JsonSerializerOptions Strict => field ??= new(options) { UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow };

    private bool IsChecked { get; init; } = true;

    /// <exception cref="ArgumentException">The value would not be read back whole. The message names the member and the remedy.</exception>
    public ReadOnlyMemory<byte> Encode(T value)
    {
        if (!IsChecked)
            return JsonSerializer.SerializeToUtf8Bytes(value, options);
        try
        {
            var bytes = JsonSerializer.SerializeToUtf8Bytes(value, options);
            var loss = new ValueCheck(options).Problem(value, JsonSerializer.Deserialize<T>(bytes, options), typeof(T));
            return loss is null ? bytes : throw new ArgumentException($"The value would not be read back whole. {loss}");
        }
        catch (Exception e) when (e is JsonException or NotSupportedException or InvalidOperationException)
        {
            throw new ArgumentException($"The value would not be read back whole. {TypeProblem ?? $"{e.Message} {Remedy.OwnCodec}"}", e);
        }
    }

    public T Decode(ReadOnlyMemory<byte> bytes)
    {
        try
        {
            return JsonSerializer.Deserialize<T>(bytes.Span, options)!;
        }
        // JSON cannot create this type, for example an abstract type without declared derived types.
        catch (Exception e) when (e is JsonException or NotSupportedException)
        {
            throw new FormatException($"The bytes are not a {typeof(T).Name} in JSON: {e.Message}", e);
        }
    }

    /// <summary>Returns the path of a property that <see cref="Decode"/> ignores in these bytes, such as "$.Zip", or null.</summary>
    internal string? UnknownProperty(ReadOnlyMemory<byte> bytes)
    {
        try
        {
            JsonSerializer.Deserialize<T>(bytes.Span, Strict);
            return null;
        }
        catch (JsonException e)
        {
            return e.Path ?? "$";
        }
    }

    /// <summary>Returns a codec with the same bytes that refuses nothing. Nodes of all versions must give a command the same result.</summary>
    internal JsonCodec<T> Unchecked() => new(options) { IsChecked = false };
}
