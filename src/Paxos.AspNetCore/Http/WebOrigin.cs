namespace Paxos.AspNetCore.Http;

/// <summary>Recognizes the requests that a browser sends for a web page of another site.</summary>
internal static class WebOrigin
{
    public static bool IsForeign(HttpRequest request)
    {
        // The browser compares the two sites, but tells the result only to HTTPS and localhost.
        if (request.Headers["Sec-Fetch-Site"] is [{ } site])
            return site is not ("same-origin" or "none") && !IsLink(request);
        // The scheme may differ, because a proxy may end TLS in front of the node.
        return request.Headers.Origin is { Count: > 0 } origin
            && !string.Equals(origin, $"http://{request.Host}", StringComparison.OrdinalIgnoreCase)
            && !string.Equals(origin, $"https://{request.Host}", StringComparison.OrdinalIgnoreCase);
    }

    // The visitor follows a link. The page with the link cannot read the answer.
    private static bool IsLink(HttpRequest request) =>
        HttpMethods.IsGet(request.Method) && request.Headers["Sec-Fetch-Dest"] == "document";
}
