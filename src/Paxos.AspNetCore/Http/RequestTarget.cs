using System.Text;
using Microsoft.AspNetCore.Http.Features;
using Paxos.Actors.Decisions;
using Paxos.Protocol.Registers;

namespace Paxos.AspNetCore.Http;

/// <summary>
/// Parses the raw target of a request. In Kestrel's path, two different names could become the same, because it removes "." and ".." and
/// decodes only some bytes.
/// </summary>
internal static class RequestTarget
{
    public const string Registers = "/v1/registers/";
    public const string OpenApi = "/openapi.json";

    private static readonly UTF8Encoding Strict = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    /// <summary>Returns the path, still encoded. A proxy may send a scheme and a host before it.</summary>
    public static string Path(HttpContext context)
    {
        var target = Raw(context);
        if (!target.StartsWith('/') && target.IndexOf("://", StringComparison.Ordinal) is var scheme and > 0)
            target = target.IndexOf('/', scheme + 3) is var path and > 0 ? target[path..] : "/";
        var query = target.IndexOf('?');
        return query >= 0 ? target[..query] : target;
    }

    /// <summary>Returns the path after the prefix of the request's <see cref="Resource"/>, still encoded.</summary>
    public static string Rest(HttpContext context) => context.Request.Path.Value![Resource.Of(context)!.Path.Length..];

    /// <summary>Decodes the name at the end of the path, and does not check it.</summary>
    public static string DecodedRest(HttpContext context) => Decode(Rest(context))
        ?? throw new ArgumentException("The name is not percent-encoded UTF-8: write a byte as % and two hexadecimal digits.");

    /// <summary>Decodes and checks the name or the key at the end of the path.</summary>
    public static string Name(HttpContext context)
    {
        var name = DecodedRest(context);
        var wrong = Resource.Of(context)!.Path == Registers ? RegisterKey.Problem(name) : InstanceName.Problem(name);
        return wrong is null ? name : throw new ArgumentException(name.Length == 0 ? $"{wrong} The path ends with a slash." : wrong);
    }

    /// <summary>Returns a decoded parameter of the query, or null. A '+' is a space, as in HTML forms.</summary>
    public static string? Parameter(HttpContext context, string name)
    {
        if (!context.Request.QueryString.HasValue)
            return null;
        string? found = null;
        foreach (var (given, value) in Parameters(context))
        {
            if (!RequestInputs.AreSame(given, name))
                continue;
            if (found is not null)
                throw new ArgumentException($"{name} is there twice.");
            found = DecodeForm(value)
                ?? throw new ArgumentException($"{name} is not percent-encoded UTF-8: write a byte as % and two hexadecimal digits.");
        }
        return found;
    }

    /// <summary>Returns all parameters of the query. The names are decoded, and the values are not.</summary>
    public static IEnumerable<(string Name, string Value)> Parameters(HttpContext context)
    {
        var query = context.Request.QueryString;
        foreach (var pair in !query.HasValue ? [] : query.Value[1..].Split('&', StringSplitOptions.RemoveEmptyEntries))
        {
            var parts = pair.Split('=', 2);
            yield return (DecodeForm(parts[0]) ?? parts[0], parts is [_, var value] ? value : "");
        }
    }

    /// <summary>Returns null if the text is not percent-encoded UTF-8.</summary>
    public static string? Decode(string encoded)
    {
        var bytes = new List<byte>(encoded.Length);
        for (var i = 0; i < encoded.Length; i++)
        {
            if (encoded[i] != '%')
            {
                if (!char.IsAscii(encoded[i]))
                    return null;
                bytes.Add((byte)encoded[i]);
            }
            else if (i + 2 < encoded.Length && char.IsAsciiHexDigit(encoded[i + 1]) && char.IsAsciiHexDigit(encoded[i + 2]))
            {
                bytes.Add(Convert.FromHexString(encoded.AsSpan(i + 1, 2))[0]);
                i += 2;
            }
            else
            {
                return null;
            }
        }
        try
        {
            return Strict.GetString([.. bytes]);
        }
        catch (DecoderFallbackException)
        {
            return null;
        }
    }

    public static string Encode(string name) => string.Join('/', name.Split('/').Select(Uri.EscapeDataString));

    private static string? DecodeForm(string encoded) => Decode(encoded.Replace("+", "%20", StringComparison.Ordinal));

    private static string Raw(HttpContext context) => context.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget;
}
