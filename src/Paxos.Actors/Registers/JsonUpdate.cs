using System.Text.Json;
using Paxos.Actors.Json;
using Paxos.Remoting;

namespace Paxos.Actors.Registers;

/// <summary>The bytes to store in a register.</summary>
/// <param name="Change">Null: the codec is not JSON.</param>
internal readonly record struct EncodedValue(ReadOnlyMemory<byte> Bytes, JsonChange? Change);

/// <summary>Applies to the stored JSON only what an update's function has changed.</summary>
/// <remarks>Invariant: the result reads as the value that the function has returned.</remarks>
internal static class JsonUpdate
{
    /// <summary>How much of a key or a path a message quotes.</summary>
    public const int MaxCharacters = 300;

    /// <param name="old">Null: there is nothing to keep.</param>
    /// <param name="updated">The encoded result of the function.</param>
    /// <exception cref="ArgumentException">A stored property that the type lacks could be lost, or land in the wrong place.</exception>
    public static EncodedValue Apply<T>(JsonCodec<T> codec, RegisterItem? old, ReadOnlyMemory<byte> updated)
    {
        // The value is decoded again, because the function may have changed its argument.
        var before = old is null ? null : Rewrite(codec, old.Value);
        var whole = new EncodedValue(updated, new JsonChange(before, updated, Dropped: []));
        if (old is null || (before is not null && old.Value.Span.SequenceEqual(before)))
            return whole;
        var text = RegisterJson.ToUtf8(old.Value);
        if (before is null)
        {
            return codec.UnknownProperty(text) is { } path
                ? throw Refuse(old.Key, new(path, Owner: null), ", and the old value cannot be encoded")
                : whole;
        }

        var syntax = SyntaxOf(codec);
        using var stored = JsonDocument.Parse(text, syntax);
        using var baseline = JsonDocument.Parse(before, syntax);
        using var next = JsonDocument.Parse(updated, syntax);
        var expected = Rewrite(codec, updated);
        UnknownProperty? unknown = null;
        foreach (var keepsUnwritten in (bool[])[true, false])
        {
            var merge = new JsonMerge(text, keepsUnwritten, codec.IsLenient);
            var merged = merge.Run(stored.RootElement, baseline.RootElement, next.RootElement, TypeModel.Of(codec.Options, typeof(T)));
            if (merge.Ambiguity is var (property, reason))
                throw Refuse(old.Key, property, $" {reason}");
            // A getter that reads a clock or a counter makes each comparison fail.
            if (AreEqual(Rewrite(codec, merged), expected, syntax) || !AreEqual(Rewrite(codec, updated), expected, syntax))
                return new(merged, new JsonChange(before, updated, merge.Dropped));
            unknown = merge.Unknown;
        }
        return unknown is null ? whole : throw Refuse(old.Key, unknown, ", and the new value would read differently with it");
    }

    /// <summary>Returns the objects with unknown data that a deletion of the register drops.</summary>
    public static IEnumerable<DroppedObject> UnknownIn<T>(JsonCodec<T> codec, RegisterItem old)
    {
        if (codec.Model.IsLeaf || Rewrite(codec, old.Value) is not { } before || old.Value.Span.SequenceEqual(before))
            return [];
        var text = RegisterJson.ToUtf8(old.Value);
        using var stored = JsonDocument.Parse(text, SyntaxOf(codec));
        using var baseline = JsonDocument.Parse(before, SyntaxOf(codec));
        var merge = new JsonMerge(text, keepsUnwritten: true, codec.IsLenient);
        merge.Drop(stored.RootElement, baseline.RootElement, TypeModel.Of(codec.Options, typeof(T)));
        return merge.Dropped;
    }

    /// <summary>Returns true if the codec decodes this JSON, and encodes the value to equal JSON.</summary>
    public static bool Keeps<T>(JsonCodec<T> codec, ReadOnlyMemory<byte> json) =>
        AreEqual(Rewrite(codec, json), json.ToArray(), SyntaxOf(codec));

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

    /// <param name="reason">Follows the path of the property in the message.</param>
    /// <param name="isMove">True if another key is involved, so that a plain write is no remedy.</param>
    public static ArgumentException Refuse(string key, UnknownProperty unknown, string reason, bool isMove = false) => new(
        $"The register '{UntrustedText.Printable(key, MaxCharacters)}' was not updated. "
        + (unknown.Owner is { } owner ? $"The type {Remedy.NameOf(owner)}" : "Its type")
        + $" lacks the stored property {UntrustedText.Printable(unknown.Path, MaxCharacters)}{reason}. Add the property or "
        + "[JsonExtensionData] to the type that should have it. To drop the property, give that type "
        + $"[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Skip)]{(isMove ? "" : ", or use TryReplaceAsync")}.");

    private static JsonDocumentOptions SyntaxOf<T>(JsonCodec<T> codec) =>
        new() { CommentHandling = JsonCommentHandling.Skip, AllowTrailingCommas = true, MaxDepth = codec.Options.MaxDepth };

    private static bool AreEqual(byte[]? one, byte[]? other, JsonDocumentOptions syntax) => one is not null && other is not null
        && (one.AsSpan().SequenceEqual(other) || JsonElement.DeepEquals(JsonElement.Parse(one, syntax), JsonElement.Parse(other, syntax)));
}
