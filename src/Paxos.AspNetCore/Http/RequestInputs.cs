using Paxos.Actors.Settings;

namespace Paxos.AspNetCore.Http;

/// <summary>
/// The query parameters and headers that one operation reads. It reports all others, so that none is silently ignored.
/// </summary>
internal sealed record RequestInputs(IReadOnlyList<string> Parameters, IReadOnlyList<string> Headers)
{
    public const string WarningHeader = "Paxos-Warning";

    // Proxies refuse a response whose headers are too large.
    private const int MaxWarnings = 8;
    private const int MaxNameLength = 40;

    // Clients and proxies send many headers of their own. Only one with such a part in its name is meant for this API.
    private static readonly string[] HeaderParts =
        ["match", "unmodified", "idempot", "last-event", "lastevent", "ttl", "paxos-repeat", "paxos-clock"];

    public static RequestInputs None { get; } = new([], []);

    public static RequestInputs Query(params string[] parameters) => new(parameters, []);

    /// <summary>Compares names without regard to letter case, hyphens and underscores.</summary>
    public static bool AreSame(string given, string name) =>
        given.Equals(name, StringComparison.OrdinalIgnoreCase) || Letters(given) == Letters(name);

    /// <summary>Adds a warning to the response. The text must be printable ASCII.</summary>
    public static void Warn(HttpContext context, string warning)
    {
        if (context.Response.Headers[WarningHeader].Count < MaxWarnings)
            context.Response.Headers.Append(WarningHeader, warning);
    }

    /// <summary>Refuses a name that is probably a typo, because the request would do something else than intended. Warns of any other.</summary>
    /// <param name="kind">The word for the name in the message, such as "field".</param>
    public static void ReportUnknown(HttpContext context, string kind, string given, IReadOnlyList<string> names)
    {
        // Two swapped letters count as two edits, which is too far for a short name such as ttl.
        var nearest = Spelling.Nearest(given, names) ?? names.FirstOrDefault(name => Letters(name).Order().SequenceEqual(Letters(given).Order()));
        if (nearest is not null)
            throw new ArgumentException($"There is no {kind} '{Printable(given)}'. Did you mean '{nearest}'?");
        var known = names.Count == 0 ? "none" : string.Join(", ", names);
        Warn(context, $"The {kind} '{Printable(given)}' was ignored. This request takes {known}.");
    }

    /// <exception cref="ArgumentException">A parameter is misspelled.</exception>
    public void Check(HttpContext context)
    {
        GuardSynonyms.Check(context, this);
        var request = context.Request;
        if (request.QueryString.HasValue)
        {
            foreach (var (name, _) in RequestTarget.Parameters(context))
                CheckParameter(context, name);
        }
        foreach (var (name, _) in request.Headers)
        {
            if (IsForThisApi(name) && !Headers.Contains(name, StringComparer.OrdinalIgnoreCase))
                Warn(context, $"The header '{Printable(name)}' was ignored, because this request does not take it.{Spelling.Hint(name, Headers)}");
        }
        if (request.ContentLength > 0 && !HttpMethods.IsPut(request.Method) && !HttpMethods.IsPost(request.Method))
            Warn(context, "The body was ignored, because this request takes none.");
    }

    /// <summary>Warns of those of these inputs that the request has.</summary>
    /// <param name="reason">Follows "because".</param>
    public void WarnIfPresent(HttpContext context, string reason)
    {
        foreach (var name in Parameters)
        {
            if (RequestTarget.Parameters(context).Any(parameter => AreSame(parameter.Name, name)))
                Warn(context, $"The parameter '{name}' was ignored, because {reason}.");
        }
        foreach (var name in Headers)
        {
            if (context.Request.Headers.ContainsKey(name))
                Warn(context, $"The header '{name}' was ignored, because {reason}.");
        }
    }

    private void CheckParameter(HttpContext context, string given)
    {
        if (!Parameters.Any(name => AreSame(given, name)))
            ReportUnknown(context, "parameter", given, Parameters);
    }

    public static bool IsForThisApi(string header)
    {
        foreach (var part in HeaderParts)
        {
            if (header.Contains(part, StringComparison.OrdinalIgnoreCase))
                return true;
        }
        return false;
    }

    public static string Letters(string name) =>
        name.Replace("-", "", StringComparison.Ordinal).Replace("_", "", StringComparison.Ordinal).Trim().ToUpperInvariant();

    private static string Printable(string name) => string.Concat(name.Take(MaxNameLength).Select(c => c is >= ' ' and <= '~' ? c : '?'));
}
