using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Authorization;

namespace Paxos.Samples.Orders;

/// <summary>A policy for an app that has no authentication of its own.</summary>
internal static class OperatorToken
{
    /// <param name="token">The bearer token that a request must have. Without one, every request is refused.</param>
    public static void RequireToken(this AuthorizationPolicyBuilder policy, string? token) => policy.RequireAssertion(context =>
        !string.IsNullOrEmpty(token)
        && context.Resource is HttpContext http
        && CryptographicOperations.FixedTimeEquals(
            Encoding.UTF8.GetBytes($"{http.Request.Headers.Authorization}"), Encoding.UTF8.GetBytes($"Bearer {token}")));
}
