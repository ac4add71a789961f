using Paxos.Actors.Settings;

namespace Paxos.AspNetCore.Http;

/// <summary>
/// The inputs that one operation reads. A write with any other input is refused, because its caller may rely on that input to limit the
/// change. A read gets a warning.
/// </summary>
internal sealed record RequestInputs(IReadOnlyList<string> Parameters, IReadOnlyList<string> Headers)
{
    public const string WarningHeader = "Paxos-Warning";

    // Proxies refuse a response whose headers are too large.
    private const int MaxWarnings = 8;
    private const int MaxNameLength = 40;

    public static RequestInputs None { get; } = new([], []);

    public static RequestInputs Body { get; } = None with { TakesBody = true };

    public bool TakesBody { get; init; }

    /// <summary>True if the operation changes nothing, although its method is not GET or HEAD.</summary>
    public bool OnlyReads { get; init; }

    public static RequestInputs Query(params string[] parameters) => new(parameters, []);

    /// <summary>Compares names without regard to letter case, hyphens and underscores.</summary>
    public static bool AreSame(string given, string name) =>
        given.Equals(name, StringComparison.OrdinalIgnoreCase) || Letters(given) == Letters(name);

    public static string Letters(string name) =>
        name.Replace("-", "", StringComparison.Ordinal).Replace("_", "", StringComparison.Ordinal).Trim().ToUpperInvariant();

    /// <summary>Adds a warning to the response. The text must be printable ASCII.</summary>
    public static void Warn(HttpContext context, string warning)
    {
        if (context.Response.Headers[WarningHeader].Count < MaxWarnings)
            context.Response.Headers.Append(WarningHeader, warning);
    }

    /// <summary>Refuses a write, and warns the caller of a read.</summary>
    /// <param name="input">Such as "parameter 'ttl'".</param>
    /// <param name="reason">Follows "because", and ends with its punctuation.</param>
    /// <exception cref="ArgumentException">The request is a write.</exception>
    public static void ReportUnused(HttpContext context, string input, string reason)
    {
        if (IsWrite(context))
            throw new ArgumentException($"Nothing was applied. Remove or correct the {input}, because {reason}");
        Warn(context, $"The {input} was ignored, because {reason}");
    }

    /// <summary>Like <see cref="ReportUnused"/>, but a probable typo also fails a read, which would return something else.</summary>
    /// <param name="kind">The word for the name in the message, such as "field".</param>
    public static void ReportUnknown(HttpContext context, string kind, string given, IReadOnlyList<string> names)
    {
        var name = Printable(given);
        // Two swapped letters count as two edits, which is too far for a short name such as ttl.
        var nearest = Spelling.Nearest(name, names)
            ?? names.FirstOrDefault(known => Letters(known).Order().SequenceEqual(Letters(name).Order()));
        if (nearest is not null)
            throw new ArgumentException($"There is no {kind} '{name}'. Did you mean '{nearest}'?");
        var taken = names.Count == 0 ? "none" : $"only {string.Join(", ", names)}";
        ReportUnused(context, $"{kind} '{name}'", $"this request takes {taken}.");
    }

    /// <exception cref="ArgumentException">A parameter is misspelled, or a write has an input that it does not take.</exception>
    public async ValueTask CheckAsync(HttpContext context)
    {
        var request = context.Request;
        if (request.QueryString.HasValue)
            CheckParameters(context);
        foreach (var (name, _) in request.Headers)
        {
            if (!ApiHeaders.IsCommon(name) && !Headers.Contains(name, StringComparer.OrdinalIgnoreCase))
                CheckOtherHeader(context, name);
        }
        if (TakesBody)
            return;
        // A body in chunks has no length, and may be empty.
        if (request.ContentLength > 0 || (IsWrite(context) && await RequestBody.ReadAsync(context, limit: 0) is null))
            ReportUnused(context, "body", $"this request takes none.{Offer("parameters", Parameters)}");
    }

    /// <summary>Warns the caller of a read if the request has one of these inputs.</summary>
    /// <param name="reason">Follows "because".</param>
    public void WarnIfPresent(HttpContext context, string reason)
    {
        foreach (var name in Parameters)
        {
            if (RequestTarget.Parameters(context).Any(parameter => AreSame(parameter.Name, name)))
                ReportUnused(context, $"parameter '{name}'", $"{reason}.");
        }
        foreach (var name in Headers)
        {
            if (context.Request.Headers.ContainsKey(name))
                ReportUnused(context, $"header '{name}'", $"{reason}.");
        }
    }

    private static bool IsWrite(HttpContext context) =>
        !HttpMethods.IsGet(context.Request.Method)
        && !HttpMethods.IsHead(context.Request.Method)
        && context.GetEndpoint()?.Metadata.GetMetadata<RequestInputs>() is not { OnlyReads: true };

    private static string Offer(string kind, IReadOnlyList<string> names) =>
        names.Count == 0 ? "" : $" Its {kind} are {string.Join(", ", names)}.";

    private static string Printable(string name) => string.Concat(name.Take(MaxNameLength).Select(c => c is >= ' ' and <= '~' ? c : '?'));

    // RequestTarget.Parameter refuses a repeated one, and each write reads all its parameters before it changes anything.
    private void CheckParameters(HttpContext context)
    {
        foreach (var (given, _) in RequestTarget.Parameters(context))
        {
            if (!Parameters.Any(name => AreSame(given, name)))
                ReportUnknown(context, "parameter", given, Parameters);
        }
    }

    private void CheckOtherHeader(HttpContext context, string name)
    {
        // A proxy may add this header to all requests.
        if (name.Equals(ApiHeaders.IdempotencyKey, StringComparison.OrdinalIgnoreCase))
        {
            if (IsWrite(context))
                Warn(context, $"The header '{ApiHeaders.IdempotencyKey}' was ignored, because this request does not take it.");
        }
        else if (name.Equals("Content-Encoding", StringComparison.OrdinalIgnoreCase))
        {
            if (!context.Request.Headers.GetCommaSeparatedValues(name).All(encoding => AreSame(encoding, "identity")))
                ReportUnused(context, "header 'Content-Encoding'", "this API decodes no body. Send the body uncompressed.");
        }
        else if (ApiHeaders.Includes(name, Headers))
        {
            var hint = Spelling.Hint(name, Headers) is { Length: > 0 } nearest
                ? nearest
                : Offer("headers", Headers) + Offer("parameters", Parameters);
            ReportUnused(context, $"header '{Printable(name)}'", $"this request does not take it.{hint}");
        }
    }
}
