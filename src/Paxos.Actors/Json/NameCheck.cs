using System.Buffers;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;

namespace Paxos.Actors.Json;

/// <summary>Refuses a text whose names leave its meaning open: a repeated name, or unknown data beside a missing parameter.</summary>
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
    public ReadOnlySpan<byte> Check(TypeModel model)
    {
        if (model.IsLeaf)
            return json;
        var reader = new Utf8JsonReader(json, new() { CommentHandling = JsonCommentHandling.Skip, AllowTrailingCommas = true });
        CheckNext(ref reader, model);
        return respelled is null ? json : respelled.AsSpan(0, json.Length);
    }

    public readonly void Dispose()
    {
        if (respelled is not null)
            ArrayPool<byte>.Shared.Return(respelled);
    }

    // Returns false at the end of a list. The serializer reports a value of the wrong kind.
    private bool CheckNext(scoped ref Utf8JsonReader reader, TypeModel? model)
    {
        reader.Read();
        model = reader.TokenType is JsonTokenType.StartObject or JsonTokenType.StartArray ? model?.Content.CaseOf(reader) : null;
        switch (reader.TokenType, model?.Kind)
        {
            case (JsonTokenType.EndArray, _):
                return false;
            case (JsonTokenType.StartObject, TypeKind.Object):
                CheckObject(ref reader, model!);
                break;
            case (JsonTokenType.StartObject, TypeKind.Dictionary):
                CheckDictionary(ref reader, model!);
                break;
            // A polymorphic list is an object with a discriminator and "$values".
            case (JsonTokenType.StartObject, TypeKind.Collection):
                while (NextName(ref reader))
                    CheckNext(ref reader, model);
                break;
            case (JsonTokenType.StartArray, TypeKind.Collection):
                while (CheckNext(ref reader, model!.Item))
                    continue;
                break;
            default:
                reader.Skip();
                break;
        }
        return true;
    }

    private void CheckObject(scoped ref Utf8JsonReader reader, TypeModel declared)
    {
        Span<char> buffer = stackalloc char[UsualNameLength];
        var discriminator = declared.Info.PolymorphismOptions?.TypeDiscriminatorPropertyName;
        var (model, discriminatorAt) = discriminator is null ? (declared, -1) : SubtypeOf(reader, declared, discriminator, buffer);
        Span<bool> seen = stackalloc bool[model.Properties.Length];
        Span<bool> exact = stackalloc bool[model.HasExtensionData ? model.Properties.Length : 0];
        if (model.HasExtensionData)
            MarkExactNames(reader, model, exact, buffer);
        var unknown = default(Utf8JsonReader);
        while (NextName(ref reader))
        {
            var name = NameOf(reader, buffer);
            var index = model.Find(name);
            if (reader.TokenStartIndex == discriminatorAt)
            {
                // The serializer takes this name only as it is declared.
                if (!name.SequenceEqual(discriminator))
                    Respell(reader, discriminator!);
                CheckNext(ref reader, null);
                continue;
            }
            if (index == TypeModel.Unknown)
            {
                index = model.Find(name, ignoresCase: true);
                // Extension data may hold another spelling of a property, and the codec writes both.
                if (model.HasExtensionData && (index < 0 || exact[index]))
                    index = TypeModel.Unknown;
                else if (index == TypeModel.Ambiguous)
                    throw Refusal(reader, $"fits several properties of {Remedy.NameOf(model.Type)}. Write it in the case of one.");
                else if (index >= 0 && !ignoresCase)
                    Respell(reader, model.Properties[index].Name);
            }
            if (index >= 0 ? seen[index] : !model.HasExtensionData && name.Equals(discriminator, StringComparison.OrdinalIgnoreCase))
                throw Refusal(reader, "occurs twice in its object, perhaps in another letter case. Remove one of them.");
            foreach (var field in index < 0 && !model.HasExtensionData ? model.Members : [])
            {
                if (field is { IsField: true, IsPublic: true, Json: null } && name.Equals(field.Name, StringComparison.OrdinalIgnoreCase))
                    throw new JsonException(Remedy.Of(field, $"{Remedy.NameOf(model.Type)}.{field.Name}"));
            }
            if (index >= 0)
                seen[index] = true;
            else if (unknown.TokenType == JsonTokenType.None && HasData(reader))
                unknown = reader;
            CheckNext(ref reader, model.ValueOf(index));
        }
        foreach (var index in unknown.TokenType == JsonTokenType.None ? [] : model.Required)
        {
            if (!seen[index])
            {
                throw Refusal(
                    unknown,
                    $"is unknown to {Remedy.NameOf(model.Type)}, and '{model.Properties[index].Name}' is missing. Correct the name, "
                    + "add the missing property, or give its parameter a default.");
            }
        }
    }

    private void CheckDictionary(scoped ref Utf8JsonReader reader, TypeModel model)
    {
        Span<char> buffer = stackalloc char[UsualNameLength];
        var (start, first) = (reader.TokenStartIndex, (keys ??= []).Count);
        var enumKeys = model.Info.KeyType!.IsEnum ? model.Of(model.Info.KeyType).Info.Converter as EnumNames.IKeys : null;
        while (NextName(ref reader))
        {
            var key = NameOf(reader, buffer);
            keys.Add(enumKeys?.NumberOfKey(reader) ?? HashOf(key));
            CheckNext(ref reader, model.Item);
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
    private readonly (TypeModel, long) SubtypeOf(
        scoped Utf8JsonReader reader, TypeModel declared, string discriminator, scoped Span<char> buffer)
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
                    found = declared.Of(subtype);
                }
            }
        }
        return (found, at);
    }

    private readonly void MarkExactNames(scoped Utf8JsonReader reader, TypeModel model, scoped Span<bool> exact, scoped Span<char> buffer)
    {
        for (; NextName(ref reader); reader.Skip())
        {
            if (model.Find(NameOf(reader, buffer)) is >= 0 and var index)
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

    // A null is no data, so a wrong name loses nothing.
    private static bool HasData(Utf8JsonReader name) => name.Read() && name.TokenType != JsonTokenType.Null;

    // FNV-1a. It is the same in each process, so the check of a write would meet a collision first.
    private static ulong HashOf(scoped ReadOnlySpan<char> key)
    {
        var hash = 14695981039346656037;
        foreach (var part in MemoryMarshal.AsBytes(key))
            hash = unchecked((hash ^ part) * 1099511628211);
        return hash;
    }
}
