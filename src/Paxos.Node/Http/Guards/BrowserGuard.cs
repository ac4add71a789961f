using System.Net;
using Microsoft.Extensions.Primitives;

namespace Paxos.Node.Http;

/// <summary>
/// Refuses requests from web pages of other sites. A node requires no password, so such a page could use every node that the visitor's
/// browser can reach.
/// </summary>
/// <param name="hosts">
/// The names of this node, besides localhost and IP addresses. <c>*.example.com</c> is any name below example.com, and <c>*</c> any name.
/// </param>
/// <param name="pages">These pages are not of another site.</param>
internal sealed class BrowserGuard(IEnumerable<string> hosts, NodePages pages)
{
    private readonly IList<StringSegment> names = [.. hosts.Append("localhost").Select(host => new StringSegment(host))];

    /// <returns>Null: the request is allowed.</returns>
    public Problem? Refuse(HttpRequest request)
    {
        // DNS rebinding: the owner of a page's host name can point it at this node, and the browser then takes both for one site. Browsers
        // always send a host. A health check with HTTP/1.0 may not.
        if (request.Host.HasValue && !IPAddress.TryParse(request.Host.Host, out _) && !HostString.MatchesAny(request.Host.Host, names))
            return Problem.UnknownHost(request.Host.Host);
        return WebOrigin.IsForeign(request) && !pages.Sent(request) ? Problem.ForeignOrigin(request.Host.Value ?? "") : null;
    }
}
