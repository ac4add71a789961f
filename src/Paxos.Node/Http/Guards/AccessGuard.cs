using System.Runtime.CompilerServices;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.Primitives;
using Paxos.Actors.Transport;
using Paxos.Actors.Users;
using Paxos.Remoting;
using Paxos.Remoting.Security;

namespace Paxos.Node.Http;

/// <summary>Finds out which user sent a request, and refuses what this user may not do.</summary>
internal sealed class AccessGuard(UserDirectory users)
{
    private const string Scheme = "Bearer ";

    // Reading a certificate takes longer than the rest of the check, and all requests of a connection have the same one.
    private readonly ConditionalWeakTable<X509Certificate2, string?> names = [];

    /// <returns>Null: the request is allowed.</returns>
    /// <exception cref="ArgumentException">The key in the path or the prefix in the query is invalid.</exception>
    public async Task<Problem?> RefuseAsync(HttpContext context, Rule rule)
    {
        if (rule == Rule.Open)
            return null;
        // During an outage, the status and the metrics matter most.
        var (user, refusal) = await UserOfAsync(context, mayBeRemoved: rule is Rule.User or Rule.LastKnownAdmin);
        if (user is null)
            return Problem.Unauthenticated(refusal);
        var isRead = HttpMethods.IsGet(context.Request.Method) || HttpMethods.IsHead(context.Request.Method);
        // The rules decide on the same decoded text that the routes use as the key.
        (Access Access, string Key, bool IsPrefix)? needed = rule switch
        {
            Rule.Key => (isRead ? Access.Read : Access.Write, RequestTarget.Name(context), false),
            Rule.Prefix => (
                HttpMethods.IsDelete(context.Request.Method) ? Access.Write : Access.Read,
                RequestTarget.Parameter(context, "prefix") ?? "",
                true),
            Rule.ReadAll => (Access.Read, "", true),
            Rule.SomeAdmin when user.Admin.Count > 0 => null,
            Rule.User or Rule.CurrentUser => null,
            _ => (Access.Admin, "", true),
        };
        context.Features.Set(new Caller(user, users, needed));
        return needed is var (access, key, isPrefix) && user.Refuse(access, key, isPrefix) is { } missing
            ? Problem.Forbidden(missing)
            : null;
    }

    private ValueTask<(User? User, string Refusal)> UserOfAsync(HttpContext context, bool mayBeRemoved)
    {
        var token = context.Request.Headers.Authorization is { Count: > 0 } given ? TokenIn(given) : null;
        var certificate = context.Connection.ClientCertificate;
        var client = certificate is null ? null : names.GetValue(certificate, NodeCertificate.ClientIn);
        if (token is null && client is null && certificate is not null)
        {
            var name = UntrustedText.Printable(certificate.GetNameInfo(X509NameType.SimpleName, forIssuer: false));
            return new((null, $"The certificate {Tls.Name(certificate)} names no user. {NodeCertificate.HowToNameUser(name)} Or send a token."));
        }
        return users.AuthenticateAsync(token, client, mayBeRemoved, context.RequestAborted);
    }

    // An invalid header is a wrong token, also if there is a certificate.
    private static string TokenIn(StringValues authorization) =>
        authorization is [{ } text] && text.StartsWith(Scheme, StringComparison.OrdinalIgnoreCase) ? text[Scheme.Length..].Trim() : "";
}
