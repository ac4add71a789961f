using System.Buffers;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Paxos.Actors.Registers;

/// <summary>Refuses a text whose names leave its meaning open: a repeated name, or an unknown name beside a missing parameter.</summary>
/// <remarks>
/// The serializer has no option for the second rule. AllowDuplicateProperties would do for the first, but it allocates more for each
/// object than a small object needs.
/// </remarks>
/// <param name="ignoresCase">True if the serializer reads with PropertyNameCaseInsensitive.</param>
internal ref struct NameCheck(ReadOnlySpan<byte> text, bool ignoresCase)
{
    private const int UsualNameLength = 128;

    private readonly ReadOnlySpan<byte> json = text;
    private byte[]? respelled;

    // The hashes of the keys of all open dictionaries.
    private List<ulong>? keys;

    /// <summary>Returns the text for the serializer. It is valid until <see cref="Dispose"/>.</summary>
    public ReadOnlySpan<byte> Check(JsonShape shape)
    {
        if (shape.Info.Kind == JsonTypeInfoKind.None)
            return json;
        var reader = new Utf8JsonReader(json, new() { CommentHandling = JsonCommentHandling.Skip, AllowTrailingCommas = true });
        CheckNext(ref reader, shape);
        return respelled is null ? json : respelled.AsSpan(0, json.Length);
    }

    public readonly void Dispose()
    {
        if (respelled is not null)
            ArrayPool<byte>.Shared.Return(respelled);
    }

    // Returns false at the end of a list. The serializer reports a value of the wrong kind.
    private bool CheckNext(scoped ref Utf8JsonReader reader, JsonShape? shape)
    {
        reader.Read();
        switch (reader.TokenType, shape?.Info.Kind)
        {
            case (JsonTokenType.EndArray, _):
                return false;
            case (JsonTokenType.StartObject, JsonTypeInfoKind.Object):
                CheckObject(ref reader, shape!);
                break;
            case (JsonTokenType.StartObject, JsonTypeInfoKind.Dictionary):
                CheckDictionary(ref reader, shape!);
                break;
            // A polymorphic list is an object with a discriminator and "$values".
            case (JsonTokenType.StartObject, JsonTypeInfoKind.Enumerable):
                while (NextName(ref reader))
                    CheckNext(ref reader, shape);
                break;
            case (JsonTokenType.StartArray, JsonTypeInfoKind.Enumerable):
                while (CheckNext(ref reader, shape!.Item))
                    continue;
                break;
            default:
                reader.Skip();
                break;
        }
        return true;
    }

    private void CheckObject(scoped ref Utf8JsonReader reader, JsonShape declared)
    {
        Span<char> buffer = stackalloc char[UsualNameLength];
        var discriminator = declared.Info.PolymorphismOptions?.TypeDiscriminatorPropertyName;
        var (shape, discriminatorAt) = discriminator is null ? (declared, -1) : SubtypeOf(reader, declared, discriminator, buffer);
        Span<bool> seen = stackalloc bool[shape.Properties.Length];
        Span<bool> exact = stackalloc bool[shape.HasExtensionData ? shape.Properties.Length : 0];
        if (shape.HasExtensionData)
            MarkExactNames(reader, shape, exact, buffer);
        var unknown = default(Utf8JsonReader);
        while (NextName(ref reader))
        {
            var name = NameOf(reader, buffer);
            var index = shape.Find(name);
            if (reader.TokenStartIndex == discriminatorAt)
            {
                // The serializer takes this name only as it is declared.
                if (!name.SequenceEqual(discriminator))
                    Respell(reader, discriminator!);
                CheckNext(ref reader, null);
                continue;
            }
            if (index == JsonShape.Unknown)
            {
                index = shape.FindSimilar(name);
                // Extension data may hold another spelling of a property, and the codec writes both.
                if (shape.HasExtensionData && (index < 0 || exact[index]))
                    index = JsonShape.Unknown;
                else if (index == JsonShape.Ambiguous)
                    throw Refusal(reader, $"fits several properties of {Remedy.NameOf(shape.Info.Type)}. Write it in the case of one.");
                else if (index >= 0 && !ignoresCase)
                    Respell(reader, shape.Properties[index].Name);
            }
            if (index >= 0 ? seen[index] : !shape.HasExtensionData && name.Equals(discriminator, StringComparison.OrdinalIgnoreCase))
                throw Refusal(reader, "occurs twice in its object, perhaps in another letter case. Remove one of them.");
            foreach (var field in index < 0 ? shape.SkippedFields : [])
            {
                if (name.Equals(field.Name, StringComparison.OrdinalIgnoreCase))
                    throw new JsonException(Remedy.Of(field, $"{Remedy.NameOf(shape.Info.Type)}.{field.Name}"));
            }
            if (index >= 0)
                seen[index] = true;
            else if (unknown.TokenType == JsonTokenType.None)
                unknown = reader;
            CheckNext(ref reader, index >= 0 ? shape.ValueOf(index) : null);
        }
        foreach (var index in unknown.TokenType == JsonTokenType.None ? [] : shape.Required)
        {
            if (!seen[index])
            {
                throw Refusal(
                    unknown,
                    $"is unknown to {Remedy.NameOf(shape.Info.Type)}, and '{shape.Properties[index].Name}' is missing. Correct the name, "
                    + "add the missing property, or give its parameter a default.");
            }
        }
    }

    private void CheckDictionary(scoped ref Utf8JsonReader reader, JsonShape shape)
    {
        Span<char> buffer = stackalloc char[UsualNameLength];
        var (start, first) = (reader.TokenStartIndex, (keys ??= []).Count);
        while (NextName(ref reader))
        {
            var key = NameOf(reader, buffer);
            keys.Add(shape.EnumKeys?.NumberOfKey(reader) ?? HashOf(key));
            CheckNext(ref reader, shape.Item);
        }
        var own = CollectionsMarshal.AsSpan(keys)[first..];
        own.Sort();
        for (var i = 1; i < own.Length; i++)
        {
            if (own[i] == own[i - 1])
                throw new JsonException($"The dictionary that begins in line {LineOf(start)} has a key twice. Remove one of them.");
        }
        CollectionsMarshal.SetCount(keys, first);
    }

    // Also returns the position of the discriminator, or -1. Its exact name wins, because a property may have a similar one.
    private readonly (JsonShape, long) SubtypeOf(
        scoped Utf8JsonReader reader, JsonShape declared, string discriminator, scoped Span<char> buffer)
    {
        var (found, at, isExact) = (declared, -1L, false);
        for (; !isExact && NextName(ref reader); reader.Skip())
        {
            var name = NameOf(reader, buffer);
            isExact = name.SequenceEqual(discriminator);
            if (!isExact && (at >= 0 || declared.Find(name) >= 0 || !name.Equals(discriminator, StringComparison.OrdinalIgnoreCase)))
                continue;
            (found, at) = (declared, reader.TokenStartIndex);
            reader.Read();
            foreach (var (id, subtype) in declared.Subtypes)
            {
                if (reader.TokenType == JsonTokenType.Number
                    ? reader.TryGetInt32(out var number) && id is int wanted && number == wanted
                    : reader.TokenType == JsonTokenType.String && id is string word && NameOf(reader, buffer).SequenceEqual(word))
                {
                    found = subtype;
                }
            }
        }
        return (found, at);
    }

    private readonly void MarkExactNames(scoped Utf8JsonReader reader, JsonShape shape, scoped Span<bool> exact, scoped Span<char> buffer)
    {
        for (; NextName(ref reader); reader.Skip())
        {
            if (shape.Find(NameOf(reader, buffer)) is >= 0 and var index)
                exact[index] = true;
        }
    }

    // Overwrites the name in a copy of the text. Spaces fill up a name that had escapes, so all positions stay.
    private void Respell(scoped in Utf8JsonReader reader, string name)
    {
        if (respelled is null)
            json.CopyTo(respelled = ArrayPool<byte>.Shared.Rent(json.Length));
        var place = respelled.AsSpan((int)reader.TokenStartIndex + 1, reader.ValueSpan.Length + 1);
        place.Fill((byte)' ');
        if (name.AsSpan().ContainsAny('"', '\\') || !Encoding.UTF8.TryGetBytes(name, place[..^1], out var length))
            throw Refusal(reader, $"must be written as '{name}'.");
        place[length] = (byte)'"';
    }

    private readonly ReadOnlySpan<char> NameOf(scoped in Utf8JsonReader reader, Span<char> buffer)
    {
        try
        {
            return Scalars.TextOf(reader, buffer);
        }
        catch (InvalidOperationException e)
        {
            throw new JsonException($"A name in line {LineOf(reader.TokenStartIndex)} is not valid Unicode. Save the text as UTF-8.", e);
        }
    }

    private readonly JsonException Refusal(scoped in Utf8JsonReader name, string problem) =>
        new($"The name '{name.GetString()}' in line {LineOf(name.TokenStartIndex)} {problem}");

    private readonly int LineOf(long position) => json[..(int)position].Count((byte)'\n') + 1;

    private static bool NextName(scoped ref Utf8JsonReader reader) => reader.Read() && reader.TokenType == JsonTokenType.PropertyName;

    // FNV-1a. It is the same in each process, so the check of a write would meet a collision first.
    private static ulong HashOf(scoped ReadOnlySpan<char> key)
    {
        var hash = 14695981039346656037;
        foreach (var part in MemoryMarshal.AsBytes(key))
            hash = unchecked((hash ^ part) * 1099511628211);
        return hash;
    }
}
