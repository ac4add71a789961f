using System.Text.Json;
using Paxos.Remoting;

namespace Paxos.Actors.Registers;

/// <summary>Applies to the stored JSON only what an update's function has changed.</summary>
/// <remarks>Invariant: the result reads as the value that the function has returned.</remarks>
internal static class JsonUpdate
{
    private const int MaxCharacters = 300;

    /// <param name="updated">The encoded result of the function.</param>
    /// <exception cref="ArgumentException">A stored property that the type lacks could be lost, or land in the wrong place.</exception>
    public static ReadOnlyMemory<byte> Apply<T>(JsonCodec<T> codec, RegisterItem old, ReadOnlyMemory<byte> updated)
    {
        var options = codec.Options;
        // The value is decoded again, because the function may have changed its argument.
        var before = Rewrite(codec, old.Value);
        if (before is not null && old.Value.Span.SequenceEqual(before))
            return updated;
        var text = RegisterJson.ToUtf8(old.Value);
        if (before is null)
            return codec.UnknownProperty(text) is { } path ? throw Refuse<T>(old, $"{path}, and the old value cannot be encoded") : updated;

        var syntax = new JsonDocumentOptions
        {
            CommentHandling = JsonCommentHandling.Skip,
            AllowTrailingCommas = true,
            MaxDepth = options.MaxDepth,
        };
        using var stored = JsonDocument.Parse(text, syntax);
        using var baseline = JsonDocument.Parse(before, syntax);
        using var next = JsonDocument.Parse(updated, syntax);
        var expected = Rewrite(codec, updated);
        var model = TypeModel.Of(options, typeof(T));
        string? unknown = null;
        foreach (var keepsUnwritten in (bool[])[true, false])
        {
            var merge = new JsonMerge(text, keepsUnwritten, codec.IsLenient);
            var merged = merge.Run(stored.RootElement, baseline.RootElement, next.RootElement, model);
            if (merge.Ambiguity is { } ambiguity)
                throw Refuse<T>(old, ambiguity);
            // A getter that reads a clock or a counter makes each comparison fail.
            if (AreEqual(Rewrite(codec, merged), expected, syntax) || !AreEqual(Rewrite(codec, updated), expected, syntax))
                return merged;
            unknown = merge.Unknown;
        }
        return unknown is null ? updated : throw Refuse<T>(old, $"{unknown}, and the new value would read differently with it");
    }

    /// <summary>Returns the JSON of what the codec reads in these bytes, or null if it cannot read or write that.</summary>
    public static byte[]? Rewrite<T>(JsonCodec<T> codec, ReadOnlyMemory<byte> bytes)
    {
        try
        {
            return JsonSerializer.SerializeToUtf8Bytes(codec.Decode(bytes), codec.Options);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return null;
        }
    }

    private static bool AreEqual(byte[]? one, byte[]? other, JsonDocumentOptions syntax) => one is not null && other is not null
        && (one.AsSpan().SequenceEqual(other) || JsonElement.DeepEquals(JsonElement.Parse(one, syntax), JsonElement.Parse(other, syntax)));

    private static ArgumentException Refuse<T>(RegisterItem old, string cause) => new(
        $"The register '{UntrustedText.Printable(old.Key, MaxCharacters)}' was not updated. The type {typeof(T).Name} lacks the stored "
        + $"property {UntrustedText.Printable(cause, MaxCharacters)}. Add the property or [JsonExtensionData] to the type that should have "
        + "it. To drop the property, give that type [JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Skip)], or use "
        + "TryReplaceAsync.");
}
