namespace Paxos.AspNetCore.Http;

/// <summary>Refuses a change whose condition, fence, session or time to live has another name, because it would run without it.</summary>
/// <remarks>Only the listed names are refused, because proxies and frameworks add parameters and headers of their own.</remarks>
internal static class GuardSynonyms
{
    private const string Fence = "fence";

    private static readonly string[] HeaderPrefixes = ["", "X-", "Paxos-", "X-Paxos-"];

    public static IReadOnlyList<Guard> All { get; } =
    [
        new(
            "fence",
            Parameters: "fence fence-token fence-id fencing fencing-token lock-token lease-token",
            WithNumber: "token",
            Headers: "Fence Fence-Token Fencing-Token Lock-Token"),
        new(
            "session",
            Parameters: "lease-id ephemeral",
            WithNumber: "session-id lease",
            Headers: "Paxos-Session Paxos-Session-Id"),
        new(
            "ttl",
            Parameters: "ttl-seconds ttl-ms time-to-live expire expires-in expires-after expire-after expiry expiration lifetime ex px "
                + "ttl-sec ttl-millis expires-at",
            WithNumber: "",
            Headers: "TTL Time-To-Live"),
        new(
            "If-Match",
            Parameters: "if-match if-version if-exists expected-version prev-version prev-index prev-value cas etag "
                + "if-revision expected-revision xx",
            WithNumber: "version revision rev",
            Headers: "If-Match If-Version Expected-Version"),
        new(
            "If-None-Match",
            Parameters: "if-none-match if-absent if-not-exists prev-exist prev-exists create-only nx",
            WithNumber: "",
            Headers: "If-None-Match If-Not-Match If-Not-Exists If-Absent"),
    ];

    private static readonly Dictionary<string, Guard> ByParameter = Index(guard => guard.Parameters.Split(' '));
    private static readonly Dictionary<string, Guard> ByNumber = Index(guard => guard.WithNumber.Split(' '));
    private static readonly Dictionary<string, Guard> ByHeader =
        Index(guard => guard.Headers.Split(' ').SelectMany(name => HeaderPrefixes.Select(prefix => prefix + name)));

    /// <exception cref="ArgumentException">The request changes something, and has a synonym instead of a guard.</exception>
    public static void Check(HttpContext context, RequestInputs inputs)
    {
        var request = context.Request;
        if (HttpMethods.IsGet(request.Method) || HttpMethods.IsHead(request.Method))
            return;
        foreach (var (name, value) in request.QueryString.HasValue ? RequestTarget.Parameters(context) : [])
        {
            var letters = RequestInputs.Letters(name);
            if (ByParameter.TryGetValue(letters, out var guard) || (ByNumber.TryGetValue(letters, out guard) && IsNumber(value)))
                Refuse(context, inputs, guard, $"parameter '{name.Trim()}'");
        }
        foreach (var (name, _) in request.Headers)
        {
            if (!ByHeader.TryGetValue(RequestInputs.Letters(name), out var guard))
                continue;
            Refuse(context, inputs, guard, $"header '{name}'");
            // RequestInputs reports the others. A change of many keys refuses whatever has a warning.
            if (!RequestInputs.IsForThisApi(name))
                RequestInputs.Warn(context, $"The header '{name}' was ignored, because this request does not take it.");
        }
    }

    private static bool IsNumber(string escaped) => ulong.TryParse(Uri.UnescapeDataString(escaped).Trim('"'), out _);

    private static void Refuse(HttpContext context, RequestInputs inputs, Guard guard, string given)
    {
        var isHeader = inputs.Headers.Contains(guard.Name);
        if (!isHeader && !inputs.Parameters.Contains(guard.Name))
        {
            // A former holder of a lock would make a change that it believes to be fenced.
            if (guard.Name == Fence)
                throw new ArgumentException($"Nothing was applied, because of the {given}. Only the write of a register takes a 'fence'.");
            return;
        }
        if (isHeader ? context.Request.Headers.ContainsKey(guard.Name) : RequestTarget.Parameter(context, guard.Name) is not null)
            return;
        var kind = isHeader ? "header" : "parameter";
        throw new ArgumentException($"Nothing was applied, because there is no {given}. Did you mean '{guard.Name}'? It is a {kind}.");
    }

    private static Dictionary<string, Guard> Index(Func<Guard, IEnumerable<string>> names) => All
        .SelectMany(guard => names(guard).Where(name => name.Length > 0).Select(name => (RequestInputs.Letters(name), guard)))
        .ToDictionary();

    /// <param name="WithNumber">These parameters are synonyms only if their value is a number.</param>
    internal sealed record Guard(string Name, string Parameters, string WithNumber, string Headers);
}
