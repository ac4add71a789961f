using System.Text;
using System.Text.Json;
using Paxos.Actors.Registers;
using Paxos.Actors.Settings;

namespace Paxos.AspNetCore.Http;

/// <summary>A transaction in JSON. An unknown field is an error, because ignoring it might drop a condition.</summary>
internal sealed record TransactionDocument(IReadOnlyList<CheckDocument?>? If, IReadOnlyList<StepDocument?>? Then, IReadOnlyList<StepDocument?>? Else)
{
    /// <summary>Enough for the largest transaction in base64.</summary>
    public const int MaxBytes = 2 * 1024 * 1024;

    /// <summary>The remedy for the field <c>value</c>, which is ambiguous because many words are valid base64.</summary>
    private const string NoValue = "Use the field text for a text, or the field base64 for bytes, instead of value.";

    /// <exception cref="ArgumentException">The bytes are not a transaction.</exception>
    public static RegisterTransaction Parse(byte[] body)
    {
        if (!RequestBody.IsText(body))
            throw new ArgumentException("The transaction is not UTF-8.");
        var text = body is [0xEF or 0xFE or 0xFF, ..] ? Encoding.UTF8.GetBytes(RequestBody.TextOf(body)) : body;
        if (text.AsSpan().Trim(" \t\r\n"u8).IsEmpty)
            return new RegisterTransaction();
        TransactionOutline.Check(text);
        try
        {
            var document = Read(text);
            return new RegisterTransaction
            {
                If = Convert("if", document?.If, check => check.ToCheck()),
                Then = Convert("then", document?.Then, step => step.ToStep()),
                Else = Convert("else", document?.Else, step => step.ToStep()),
            };
        }
        catch (JsonException e)
        {
            throw new ArgumentException($"The transaction is invalid in line {e.LineNumber + 1}, at {Excerpt.Of(e.Path)}: {Explain(e)}", e);
        }
    }

    // Programs send the exact form, which needs only one pass. For a string, the serializer would take three times its length from
    // .NET's shared pool, which then keeps such a buffer for each thread.
    private static TransactionDocument? Read(byte[] text)
    {
        var type = DataJson.Strict.TransactionDocument;
        try
        {
            return JsonSerializer.Deserialize(text, type);
        }
        catch (JsonException exact)
        {
            try
            {
                using var typed = JsonDocument.Parse(text, TypedJson.Options);
                return JsonSerializer.Deserialize(TypedJson.Normalize(typed.RootElement, type), type);
            }
            catch (JsonException later) when (later.Path?.Equals(exact.Path, StringComparison.OrdinalIgnoreCase) == false)
            {
                throw new ArgumentException($"The transaction is invalid at {Excerpt.Of(later.Path)}: {Explain(later)}", later);
            }
            catch (Exception e) when (e is JsonException or InvalidOperationException)
            {
                // The first error has the line.
            }
            throw;
        }
    }

    // The serializer's own messages name .NET types.
    private static string Explain(JsonException e) => Excerpt.Of(e.Path).TrimEnd('.').ToLowerInvariant().Split('.') switch
    {
        ["$"] or [.., [.., ']']] => "this must be an object.",
        ["$", "if" or "then" or "else"] => "this must be a list, and must not appear twice.",
        [_, _, "value"] => NoValue,
        [_, _, "base64"] => "give one value in base64, or use the field text.",
        [_, _, "key" or "text"] or [_, ['i', ..], "relation"] or [_, [not 'i', ..], "op"] => "give one string in quotes.",
        [_, ['i', ..], "version"] or [_, [not 'i', ..], "session" or "fence"] => "give one integer that is not negative.",
        [_, ['i', ..], "exists"] => "give either true or false.",
        [_, var field] => Unknown(field, "if", "then", "else"),
        [_, ['i', ..], var field] => Unknown(field, "key", "version", "text", "base64", "exists", "relation"),
        [_, _, var field] => Unknown(field, "op", "key", "text", "base64", "ttl", "session", "fence"),
        _ => "this is not expected here.",
    };

    private static string Unknown(string field, params string[] known) =>
        $"this field is not expected here. Use {string.Join(", ", known)}, each at most once.{Spelling.Hint(field, known)}";

    private static List<TItem> Convert<TDocument, TItem>(string list, IReadOnlyList<TDocument?>? documents, Func<TDocument, TItem> convert)
    {
        var items = new List<TItem>();
        try
        {
            foreach (var document in documents ?? [])
                items.Add(convert(document ?? throw new ArgumentException("It is null.")));
            return items;
        }
        // JsonElement throws InvalidOperationException for half of a surrogate pair.
        catch (Exception e) when (e is ArgumentException or InvalidOperationException)
        {
            throw new ArgumentException($"{list}[{items.Count}]: {e.Message}", e);
        }
    }
}

internal sealed record CheckDocument(
    string? Key,
    ulong? Version = null,
    byte[]? Base64 = null,
    string? Text = null,
    bool? Exists = null,
    string? Relation = null)
{
    // In the order of RegisterRelation.
    private static readonly string[] Relations = ["=", "!=", "<", ">"];

    public RegisterCheck ToCheck()
    {
        var key = Key ?? throw new ArgumentException("The key is missing.");
        var relation = (RegisterRelation)Array.IndexOf(Relations, QueryValues.Choice("relation", Relation is null or "==" ? "=" : Relation, Relations));
        return (Version, Base64, Text, Exists) switch
        {
            ({ } version, null, null, null) => RegisterCheck.Version(key, version, relation),
            (null, { } value, null, null) => RegisterCheck.Value(key, value, relation),
            (null, null, { } text, null) => RegisterCheck.Value(key, Encoding.UTF8.GetBytes(text), relation),
            (null, null, null, { } exists) when relation == RegisterRelation.Equal =>
                exists ? RegisterCheck.Exists(key) : RegisterCheck.Absent(key),
            _ => throw new ArgumentException("Give exactly one of version, text, base64 and exists. The field exists takes no relation."),
        };
    }
}

/// <param name="Ttl">Seconds, or a text with units.</param>
internal sealed record StepDocument(
    string? Op,
    string? Key,
    byte[]? Base64 = null,
    string? Text = null,
    JsonElement? Ttl = null,
    ulong? Session = null,
    ulong? Fence = null)
{
    public RegisterStep ToStep()
    {
        var key = Key ?? throw new ArgumentException("The key is missing.");
        var isBare = this is { Base64: null, Text: null, Ttl: null, Session: null };
        var op = Op?.ToUpperInvariant() switch { "SET" => "put", "DEL" => "delete", _ => Op ?? "" };
        return QueryValues.Choice("op", op, ["get", "put", "delete"]) switch
        {
            "get" => isBare && Fence is null ? RegisterStep.Get(key) : throw new ArgumentException("A get takes only a key."),
            "delete" => isBare ? RegisterStep.Delete(key, Fence) : throw new ArgumentException("A delete takes only a key and a fence."),
            _ when (Base64 is null) == (Text is null) =>
                throw new ArgumentException("A put needs either the field text or the field base64."),
            _ => RegisterStep.Put(key, Base64 ?? Encoding.UTF8.GetBytes(Text!), RegisterInputs.Ttl(Ttl?.ToString()), Session, Fence),
        };
    }
}
