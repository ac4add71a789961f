using System.Collections.Concurrent;
using System.Net;
using Microsoft.Extensions.Primitives;
using Paxos.Actors.Monitoring;

namespace Paxos.Node.Http;

/// <summary>
/// Lets the web pages of the other nodes use this node. A page shows all nodes, and goes on with another node if its own has ended.
/// </summary>
internal sealed class NodePages(Func<NodeStatus> status)
{
    // A page may remember this answer for ten minutes.
    private const string MaxAge = "600";

    /// <summary>The members whose pages have used this node. Only a change of the members adds an address.</summary>
    private readonly ConcurrentDictionary<Uri, bool> admitted = new();

    /// <summary>Returns true if the request comes from the page of a member of this cluster.</summary>
    /// <remarks>
    /// A page that is open while its node is removed may still read the status, and nothing else. Otherwise it could not tell its removal
    /// from an outage.
    /// </remarks>
    public bool Sent(HttpRequest request)
    {
        if (request.Headers.Origin is not [{ } origin] || !Uri.TryCreate(origin, UriKind.Absolute, out var page))
            return false;
        foreach (var member in status().Groups.SelectMany(group => group.Voters.Concat(group.Learners)))
        {
            if (Uri.TryCreate(member.Http, UriKind.Absolute, out var node) && AreSame(page, node))
            {
                admitted.TryAdd(node, true);
                return true;
            }
        }
        return request.Path == StatusRoutes.Status && admitted.Keys.Any(node => AreSame(page, node));
    }

    /// <summary>Tells the browser that the page may read the answer. Returns true if this was the browser's only question.</summary>
    public static bool Admit(HttpContext context)
    {
        var headers = context.Response.Headers;
        headers.AccessControlAllowOrigin = context.Request.Headers.Origin;
        // The browser then also uses the visitor's client certificate.
        headers.AccessControlAllowCredentials = "true";
        headers.AccessControlExposeHeaders = $"ETag, {DecisionRoute.DecidedHeader}, {RegisterRoutes.TtlHeader}, "
            + $"{RequestInputs.WarningHeader}, {RegisterRoutes.SessionHeader}, {RepeatHeaders.Clock}";
        headers.Vary = "Origin";
        if (!HttpMethods.IsOptions(context.Request.Method) || StringValues.IsNullOrEmpty(context.Request.Headers.AccessControlRequestMethod))
            return false;
        headers.AccessControlAllowMethods = "GET, PUT, POST, DELETE";
        headers.AccessControlAllowHeaders = $"Authorization, Content-Type, If-Match, If-None-Match, {RepeatHeaders.IdempotencyKey}, "
            + $"{RegisterWatch.LastEventId}, {RepeatHeaders.RepeatedWithin}, {RepeatHeaders.Clock}";
        headers.AccessControlMaxAge = MaxAge;
        context.Response.StatusCode = StatusCodes.Status204NoContent;
        return true;
    }

    // On one machine, the visitor may have opened the page at localhost, while the node's address is 127.0.0.1.
    private static bool AreSame(Uri page, Uri node) =>
        page.Scheme == node.Scheme && page.Port == node.Port && (page.Host == node.Host || (IsLoopback(page) && IsLoopback(node)));

    private static bool IsLoopback(Uri address) =>
        address.Host == "localhost" || (IPAddress.TryParse(address.DnsSafeHost, out var ip) && IPAddress.IsLoopback(ip));
}
