using Paxos.Actors.Settings;

namespace Paxos.AspNetCore.Http;

/// <summary>Tells the request headers that are meant for this API from those that proxies and HTTP libraries add.</summary>
internal static class ApiHeaders
{
    public const string IdempotencyKey = "Idempotency-Key";

    // Whole names, because a proxy's header may contain one of them, as X-Throttle and X-Matched-Path do.
    private static readonly HashSet<string> Names =
    [
        .. ("If If-Match If-None-Match Expected-Version Content-Range Idempotency-Key Last-Event-ID TTL Time-To-Live Dry-Run "
            + "Fence Fence-Token Fencing-Token Lock-Token").Split(' ').Select(RequestInputs.Letters),
    ];

    /// <param name="taken">The headers of the operation. A misspelling of one is meant for this API too.</param>
    public static bool Includes(string header, IReadOnlyList<string> taken)
    {
        // The node checks this header before it chooses a route.
        if (header.Equals(StatusRoutes.ClusterHeader, StringComparison.OrdinalIgnoreCase))
            return false;
        var name = WithoutPrefix(header, "X-");
        return header.StartsWith("Paxos-", StringComparison.OrdinalIgnoreCase)
            || name.StartsWith("If-", StringComparison.OrdinalIgnoreCase)
            || name.StartsWith("Paxos-Session", StringComparison.OrdinalIgnoreCase)
            || Names.Contains(RequestInputs.Letters(WithoutPrefix(name, "Paxos-")))
            || Spelling.Nearest(header, taken.Where(known => Math.Abs(known.Length - header.Length) <= 2)) is not null;
    }

    /// <summary>Returns true for the headers of every HTTP library, which need no closer look.</summary>
    public static bool IsCommon(string header) =>
        header is "Host" or "Accept" or "Accept-Encoding" or "Authorization" or "Connection" or "Content-Length" or "Content-Type"
            or "User-Agent";

    private static string WithoutPrefix(string name, string prefix) =>
        name.StartsWith(prefix, StringComparison.OrdinalIgnoreCase) ? name[prefix.Length..] : name;
}
