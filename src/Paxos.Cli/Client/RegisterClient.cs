using System.Globalization;
using System.Net;
using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Paxos.Actors.Registers;
using Paxos.Protocol.Log;

namespace Paxos.Cli.Client;

internal sealed class RegisterClient(NodeClient node)
{
    public Task<Answer> ReadAsync(Uri endpoint, string key, Consistency consistency, CancellationToken ct) =>
        node.SendAsync(
            () => new HttpRequestMessage(HttpMethod.Get, endpoint.At(PathOf(key) + Query(consistency, '?'))),
            async (response, token) => response.StatusCode switch
            {
                HttpStatusCode.OK when VersionOf(response) is { } version =>
                    new Answer.Found(
                        version, await response.Content.ReadAsByteArrayAsync(token), NumberOf(response, RegisterRoutes.SessionHeader)),
                HttpStatusCode.NotFound => await AbsentAsync(response, token),
                _ => null,
            },
            isWrite: false,
            ct);

    /// <param name="options">With an idempotency key, the same write may be sent again, to any node.</param>
    public Task<Answer> WriteAsync(Uri endpoint, string key, byte[] value, RegisterOptions options, CancellationToken ct) =>
        node.SendAsync(
            () => Conditional(
                new HttpRequestMessage(HttpMethod.Put, endpoint.At(PathOf(key) + QueryOf(options).ToUriComponent()))
                {
                    Content = new ByteArrayContent(value),
                },
                options),
            (response, token) => Task.FromResult<Answer?>(response.StatusCode switch
            {
                HttpStatusCode.OK or HttpStatusCode.Created when VersionOf(response) is { } version => new Answer.Written(version),
                HttpStatusCode.PreconditionFailed => new Answer.Lost(VersionOf(response)),
                _ => null,
            }),
            isWrite: true,
            ct);

    public Task<Answer> DeleteAsync(Uri endpoint, string key, RegisterOptions options, CancellationToken ct) =>
        node.SendAsync(
            () => Conditional(
                new HttpRequestMessage(HttpMethod.Delete, endpoint.At(PathOf(key) + QueryOf(options).ToUriComponent())), options),
            async (response, token) => response.StatusCode switch
            {
                HttpStatusCode.NoContent => new Answer.Written(null),
                HttpStatusCode.PreconditionFailed => new Answer.Lost(VersionOf(response)),
                HttpStatusCode.NotFound => await AbsentAsync(response, token),
                _ => null,
            },
            isWrite: true,
            ct);

    public Task<Answer> RangeAsync(Uri endpoint, string prefix, string? after, int? limit, Consistency consistency, CancellationToken ct)
    {
        var query = $"?prefix={Uri.EscapeDataString(prefix)}{Query(consistency, '&')}" + (after is null ? "" : $"&after={Uri.EscapeDataString(after)}")
            + (limit is null ? "" : $"&limit={limit}");
        return node.SendAsync(
            () => new HttpRequestMessage(HttpMethod.Get, endpoint.At(RegisterRoutes.All + query)),
            async (response, token) =>
                response.StatusCode == HttpStatusCode.OK && await response.Content.ReadFromJsonAsync(DataJson.Http.RangeDocument, token) is { } range
                    ? new Answer.Page(range)
                    : null,
            isWrite: false,
            ct);
    }

    public Task<Answer> TransactAsync(Uri endpoint, TransactionDocument transaction, string? idempotencyKey, CancellationToken ct)
    {
        var body = JsonSerializer.SerializeToUtf8Bytes(transaction, DataJson.Compact.TransactionDocument);
        return node.SendAsync<RegisterTransactionResult>(
            endpoint, new(HttpMethod.Post, MultiKeyRoutes.Transactions, DataJson.Http.RegisterTransactionResult, idempotencyKey, body), ct);
    }

    public static string PathOf(string key) => RegisterRoutes.Prefix + RequestTarget.Encode(key);

    private static string Query(Consistency consistency, char begin) => consistency == Consistency.Local ? $"{begin}consistency=local" : "";

    private static ulong? NumberOf(HttpResponseMessage response, string header) =>
        response.Headers.TryGetValues(header, out var given) && ulong.TryParse(given.First(), out var number) ? number : null;

    private static QueryString QueryOf(RegisterOptions options) => QueryString.Create(new Dictionary<string, string?>
    {
        ["ttl"] = TtlOf(options),
        ["session"] = options.Session?.ToString(CultureInfo.InvariantCulture),
        ["fence"] = options.FencingToken?.ToString(CultureInfo.InvariantCulture),
        [RegisterRoutes.Keep] = options.KeepsLifetime ? "true" : null,
    }.Where(parameter => parameter.Value is not null));

    private static string? TtlOf(RegisterOptions options) => ((decimal?)options.Ttl?.Ticks / TimeSpan.TicksPerSecond)?.ToString(CultureInfo.InvariantCulture);

    private static HttpRequestMessage Conditional(HttpRequestMessage request, RegisterOptions options)
    {
        var (condition, idempotencyKey) = (options.Condition, options.IdempotencyKey);
        if (condition.Version is 0)
            request.Headers.TryAddWithoutValidation("If-None-Match", "*");
        else if (condition.Version is { } version)
            request.Headers.TryAddWithoutValidation("If-Match", VersionTag.Of(version));
        if (idempotencyKey is not null)
            request.Headers.TryAddWithoutValidation(RepeatHeaders.IdempotencyKey, idempotencyKey);
        return request;
    }

    private static ulong? VersionOf(HttpResponseMessage response) => VersionTag.Parse(response.Headers.ETag?.Tag);

    // Any other 404 comes from a node without registers.
    private static async Task<Answer?> AbsentAsync(HttpResponseMessage response, CancellationToken ct) =>
        await NodeClient.ProblemAsync(response, ct) is { } problem
            ? problem.Type == Problem.Absent ? new Answer.Absent() : new Answer.Invalid(problem.Detail)
            : null;

    // All attempts to send one write must use the same key.
    public static string NewIdempotencyKey() => string.Create(CultureInfo.InvariantCulture, $"{TransientKeys.Prefix}{Guid.NewGuid():N}");
}
