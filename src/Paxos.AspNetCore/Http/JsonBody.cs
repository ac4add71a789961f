using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Paxos.AspNetCore.Http;

/// <summary>Reads a request's body as a JSON object. Field names are matched and reported like those of query parameters.</summary>
internal static class JsonBody
{
    /// <exception cref="ArgumentException">The body is too long, or is not the expected object.</exception>
    public static async Task<T> ReadAsync<T>(HttpContext context, JsonTypeInfo<T> type, int maxBytes)
    {
        var body = await RequestBody.ReadAsync(context, maxBytes) ?? throw new ArgumentException($"The body has more than {maxBytes} bytes.");
        string[] names = [.. type.Properties.Where(property => property.Get is not null).Select(property => property.Name)];
        // A prefix with replacement characters would grant a permission for other keys than intended.
        if (!RequestBody.IsText(body))
            throw new ArgumentException("The body is not UTF-8.");
        using var document = Parse(RequestBody.TextOf(body), names);
        try
        {
            return JsonSerializer.Deserialize(Respell(context, document.RootElement, type, names), type)!;
        }
        catch (JsonException e)
        {
            throw new ArgumentException(
                $"The field '{e.Path?.TrimStart('$', '.')}' has the wrong type. {RequestTarget.OpenApi} has the types.", e);
        }
        catch (InvalidOperationException e)
        {
            throw new ArgumentException($"The body has a text that is not Unicode: {e.Message}", e);
        }
    }

    private static JsonDocument Parse(string text, string[] names)
    {
        var expected = $"It must be a JSON object with the fields {string.Join(", ", names)}.";
        if (!text.AsSpan().TrimStart().StartsWith('{'))
            throw new ArgumentException($"The body {(string.IsNullOrWhiteSpace(text) ? "is empty" : "does not begin with '{'")}. {expected}");
        try
        {
            return JsonDocument.Parse(text, TypedJson.Options);
        }
        catch (JsonException e)
        {
            throw new ArgumentException($"The body is not the expected JSON: {Excerpt.OfMessage(e.Message)}", e);
        }
    }

    private static string Respell(HttpContext context, JsonElement given, JsonTypeInfo type, string[] names)
    {
        var fields = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var field in given.EnumerateObject())
        {
            var value = TypedJson.Normalize(field, type);
            if (TypedJson.NameOf(field, type) is not { } name)
                RequestInputs.ReportUnknown(context, "field", field.Name, names);
            else if (!fields.TryAdd(name, value))
                throw new ArgumentException($"The field '{name}' is there twice. Give it once.");
        }
        return $"{{{string.Join(',', fields.Values)}}}";
    }
}
