using System.Net;
using Paxos.Protocol.Log;

namespace Paxos.Cli.Client;

/// <summary>Sends the requests for one claim to a lock. Each request can be repeated at another node.</summary>
internal sealed class LockClient(NodeClient node, string name, TimeSpan timeout)
{
    // A GUID has 122 bits from the operating system's secure generator. RandomNumberGenerator would load OpenSSL, which takes longer
    // than the requests.
    private readonly string secret = Guid.NewGuid().ToString("N");

    // The slashes are escaped too, because a URL has no empty segments, and none that are dots.
    private readonly string path = LockRoutes.Prefix + Uri.EscapeDataString(name);

    /// <summary>The answer has a <see cref="LockDocument"/>, or the <see cref="Problem"/> of a lock that is not held.</summary>
    /// <param name="wait">Zero: the claim does not join the queue.</param>
    public Task<Answer> AcquireAsync(Uri endpoint, TimeSpan wait, CancellationToken ct)
    {
        // The owners in .NET begin with the same two parts.
        var holder = Uri.EscapeDataString($"{Environment.MachineName}/{Environment.ProcessId}");
        var query = $"timeout={(long)timeout.TotalMilliseconds}ms&wait={(long)Math.Ceiling(wait.TotalMilliseconds)}ms&holder={holder}";
        return SendAsync(HttpMethod.Post, endpoint, query, ct);
    }

    /// <inheritdoc cref="AcquireAsync"/>
    public Task<Answer> RenewAsync(Uri endpoint, string ticket, CancellationToken ct) =>
        SendAsync(HttpMethod.Put, endpoint, $"ticket={ticket}", ct);

    public Task<Answer> ReleaseAsync(Uri endpoint, string ticket, CancellationToken ct) =>
        SendAsync(HttpMethod.Delete, endpoint, $"ticket={ticket}", ct);

    private static async Task<Answer?> ReadAsync(HttpResponseMessage response, CancellationToken ct)
    {
        if (response is { StatusCode: HttpStatusCode.OK, Content.Headers.ContentType.MediaType: "application/json" })
        {
            return response.RequestMessage?.Method == HttpMethod.Delete ? new Answer.Written(null)
                : await response.Content.ReadFromJsonAsync(DataJson.Http.LockDocument, ct) is { Token: > 0 } held
                    ? new Answer.Document<LockDocument>(held)
                    : null;
        }
        if ((int)response.StatusCode is not (404 or 409 or 410 or 423 or 507))
            return null;
        return await NodeClient.ProblemAsync(response, ct) switch
        {
            null => null,
            // Another endpoint may have the routes.
            { Type: Problem.NoPath } => new Answer.Unreachable(
                $"it serves no locks over HTTP. A node needs release {LogRules.OldestRelease} or later, and an app needs MapPaxosData"),
            { Type: Problem.LeasesOff } => new Answer.Invalid(
                "this cluster has no locks. Remove the setting paxos.leases = off on all nodes."),
            { Status: 507 } full => new Answer.Invalid(full.Detail, ExitCode.Refused),
            var problem => new Answer.Document<Problem>(problem),
        };
    }

    private Task<Answer> SendAsync(HttpMethod method, Uri endpoint, string query, CancellationToken ct) => node.SendAsync(
        () => new HttpRequestMessage(method, endpoint.At($"{path}?{query}")) { Headers = { { LockInputs.SecretHeader, secret } } },
        ReadAsync,
        isWrite: true,
        ct);
}
