using System.Diagnostics;
using System.Net;
using System.Net.Http.Headers;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Paxos.Remoting.Security;

namespace Paxos.Cli.Client;

internal sealed class NodeClient : IDisposable
{
    // Includes the TLS handshake, whose first run loads and compiles much code. Shorter than the callers' timeouts, so that a node that was
    // never reached does not make an outcome unknown.
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(4);

    private readonly HttpClient http;
    private readonly RepeatGuard repeats = new();

    /// <param name="tls">The files for HTTPS. Null: none.</param>
    /// <param name="token">The token of the user. Null: none.</param>
    /// <exception cref="UsageException">A file cannot be read.</exception>
    public NodeClient(TlsFiles? tls = null, string? token = null)
    {
        var handler = new SocketsHttpHandler
        {
            ConnectTimeout = ConnectTimeout,
            UseProxy = false,
            AllowAutoRedirect = false,
            UseCookies = false,
            SslOptions = ClientTls.OptionsFor(tls ?? TlsFiles.None),
        };
        // The callers set the timeouts.
        http = new HttpClient(new MachineAuthoritiesFirst(handler)) { Timeout = Timeout.InfiniteTimeSpan };
        if (token is not null)
            http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", token);
    }

    /// <summary>The name that a node must confirm. For any other node, the probe and the status fail. Null: any cluster will do.</summary>
    public string? Cluster { get; init; }

    public void Dispose() => http.Dispose();

    public Task<Answer> DecideAsync(Uri endpoint, string name, byte[] value, CancellationToken ct) => SendAsync(
        () => new HttpRequestMessage(HttpMethod.Post, endpoint.At(DecisionRoute.Prefix + RequestTarget.Encode(name)))
        {
            Content = new ByteArrayContent(value) { Headers = { ContentType = new MediaTypeHeaderValue("text/plain", "utf-8") } },
        },
        async (response, token) =>
            response.StatusCode == HttpStatusCode.OK && response.Headers.TryGetValues(DecisionRoute.DecidedHeader, out var decided)
                ? new Answer.Decided(await response.Content.ReadAsByteArrayAsync(token), decided.Contains(DecisionRoute.Mine))
                : null,
        // As for a read, "no leader" leaves the result unknown, because another node may have decided the name.
        isWrite: false,
        ct);

    /// <summary>Reads a decision, after the node has waited for it for up to this time.</summary>
    public Task<Answer> WaitAsync(Uri endpoint, string name, TimeSpan patience, CancellationToken ct) => SendAsync(
        () => new HttpRequestMessage(HttpMethod.Get, endpoint.At(FormattableString.Invariant(
            $"{DecisionRoute.Prefix}{RequestTarget.Encode(name)}?wait={(long)patience.TotalMilliseconds}ms"))),
        async (response, token) => response is { StatusCode: HttpStatusCode.OK, Content.Headers.ContentType.MediaType: "text/plain" }
            ? new Answer.Decided(await response.Content.ReadAsByteArrayAsync(token), Mine: false)
            : null,
        isWrite: false,
        ct);

    /// <summary>Sends a request whose answer is an <see cref="Answer.Document{T}"/>.</summary>
    public Task<Answer> SendAsync<T>(Uri endpoint, JsonRequest<T> request, CancellationToken ct) => SendAsync(
        () => request.For(endpoint),
        async (response, token) => response is { IsSuccessStatusCode: true, Content.Headers.ContentType.MediaType: "application/json" }
            && await response.Content.ReadFromJsonAsync(request.Answer, token) is { } document
                ? new Answer.Document<T>(document)
                : null,
        isWrite: request.Method != HttpMethod.Get,
        ct);

    /// <summary>Returns null if a server answers that may get requests, and otherwise the reason.</summary>
    public async Task<Answer.Unreachable?> ProbeAsync(Uri endpoint, CancellationToken ct)
    {
        try
        {
            using var response = await http.GetAsync(endpoint.At(StatusRoutes.Live), ct);
            repeats.OnProbed(endpoint, response);
            var theirs = response.Headers.TryGetValues(StatusRoutes.ClusterHeader, out var names) ? names.First() : null;
            if (WhyForeign(theirs) is not { } why)
                return null;
            return new Answer.Unreachable(
                response.IsSuccessStatusCode ? why : (await ProblemAsync(response, ct))?.Detail ?? NotANode(response))
            {
                IsBusy = response.StatusCode == HttpStatusCode.TooManyRequests,
            };
        }
        catch (Exception e) when (Failed(e, ct) is { } failed)
        {
            var isPerhapsHttps = endpoint.Scheme == Uri.UriSchemeHttp
                && e is HttpRequestException { HttpRequestError: HttpRequestError.ResponseEnded };
            return new Answer.Unreachable(failed.Detail + (isPerhapsHttps ? ". If the node serves HTTPS, write https://" : ""));
        }
    }

    /// <param name="read">Returns null for an unexpected response.</param>
    /// <param name="isWrite">After the error "no leader", a write certainly did not happen. The result of a read is unknown.</param>
    public async Task<Answer> SendAsync(
        Func<HttpRequestMessage> make, Func<HttpResponseMessage, CancellationToken, Task<Answer?>> read, bool isWrite, CancellationToken ct)
    {
        var sentAt = Stopwatch.GetTimestamp();
        string? key = null;
        Answer answer;
        try
        {
            using var request = make();
            // If a connection closes without an answer, HttpClient silently repeats a request that has no content, and without the guard.
            if (request.Method != HttpMethod.Get)
                request.Content ??= new ByteArrayContent([]);
            key = await repeats.PrepareAsync(request, ct);
            NameCluster(request);
            using var response = await http.SendAsync(request, ct);
            answer = await read(response, ct) ?? await ReadProblemAsync(response, isWrite, ct);
        }
        catch (Exception e) when (Failed(e, ct) is { } failed)
        {
            answer = failed;
        }
        if (key is not null && answer is Answer.Unknown)
            repeats.OnUnknown(key, sentAt);
        return answer;
    }

    /// <returns>An endless stream, which the caller must dispose of, or the answer that the node gave instead.</returns>
    public async Task<(HttpResponseMessage? Stream, Answer? Failure)> OpenAsync(HttpRequestMessage request, string contentType, CancellationToken ct)
    {
        try
        {
            NameCluster(request);
            var response = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, ct);
            if (response.StatusCode == HttpStatusCode.OK && response.Content.Headers.ContentType?.MediaType == contentType)
                return (response, null);
            using (response)
                return (null, await ReadProblemAsync(response, isWrite: false, ct));
        }
        catch (Exception e) when (Failed(e, ct) is { } failed)
        {
            return (null, failed);
        }
    }

    // Null: the exception is a bug.
    private static Answer.Unsettled? Failed(Exception e, CancellationToken ct) => e switch
    {
        OperationCanceledException when ct.IsCancellationRequested => new Answer.Unknown("no answer in time"),
        OperationCanceledException => new Answer.Unreachable("no connection in time"),
        HttpRequestException
        {
            HttpRequestError: HttpRequestError.ConnectionError
                or HttpRequestError.NameResolutionError
                or HttpRequestError.SecureConnectionError,
        } => new Answer.Unreachable(Reason(e)),
        HttpRequestException => new Answer.Unknown($"the connection broke ({e.InnerException?.Message ?? e.Message})"),
        // .NET throws this exception if a new connection breaks at once. Nothing was sent.
        SocketException => new Answer.Unreachable(e.Message),
        IOException or JsonException => new Answer.Unknown($"the answer is incomplete ({e.Message})"),
        _ => null,
    };

    public static async Task<Problem?> ProblemAsync(HttpResponseMessage response, CancellationToken ct) =>
        response.Content.Headers.ContentType?.MediaType == Problem.ContentType
            ? await response.Content.ReadFromJsonAsync(AdminJson.Http.Problem, ct)
            : null;

    /// <summary>Returns the node's status, or the reason why there is none.</summary>
    public async Task<EndpointStatus> StatusAsync(Uri endpoint, CancellationToken ct)
    {
        var address = endpoint.ToText();
        try
        {
            using var response = await http.GetAsync(endpoint.At(StatusRoutes.Status), ct);
            if (response.StatusCode != HttpStatusCode.OK)
            {
                return new EndpointStatus(address, null, (await ProblemAsync(response, ct))?.Detail ?? NotANode(response))
                {
                    IsRefused = response.StatusCode is HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden,
                };
            }
            var status = await response.Content.ReadFromJsonAsync(AdminJson.Http.StatusDocument, ct);
            var problem = status is null ? NotANode(response) : WhyForeign(status.Cluster);
            return new EndpointStatus(address, problem is null ? status : null, problem);
        }
        catch (OperationCanceledException)
        {
            return new EndpointStatus(address, null, "no answer in time");
        }
        catch (Exception e) when (e is HttpRequestException or SocketException)
        {
            return new EndpointStatus(address, null, Reason(e));
        }
        catch (Exception e) when (e is IOException or JsonException)
        {
            return new EndpointStatus(address, null, $"the server there is not a paxos node ({e.Message})");
        }
    }

    private void NameCluster(HttpRequestMessage request)
    {
        if (Cluster is not null)
            request.Headers.Add(StatusRoutes.ClusterHeader, Cluster);
    }

    private string? WhyForeign(string? theirs) => Cluster is null || Cluster == theirs ? null
        : theirs is null ? "the server there does not send the name of its cluster. If it is a paxos node, upgrade it"
        : $"the node there belongs to the cluster '{theirs}', and not to '{Cluster}'";

    private static async Task<Answer> ReadProblemAsync(HttpResponseMessage response, bool isWrite, CancellationToken ct)
    {
        if (await ProblemAsync(response, ct) is not { } problem)
        {
            // A proxy may have forwarded the request and lost the answer. It then sends 500, 502 to 504, or its own code, such as 524.
            return isWrite && (int)response.StatusCode is >= 500 and not 501
                ? new Answer.Unknown($"a proxy got no answer from the node (HTTP {(int)response.StatusCode})")
                : new Answer.Unreachable(NotANode(response));
        }
        return (int)response.StatusCode switch
        {
            503 when problem.Type == Problem.NoLeader && !isWrite => new Answer.Unknown(problem.Detail),
            421 when response.RequestMessage?.Headers.Contains(StatusRoutes.ClusterHeader) == true =>
                new Answer.Unreachable(problem.Detail),
            429 or 503 or 507 => new Answer.Refused(problem.Detail),
            >= 500 => new Answer.Unknown(problem.Detail),
            _ when problem.Type is Problem.NotDecided => new Answer.Absent(),
            _ when problem.Type is Problem.Retired or Problem.RetirementRefused => new Answer.Invalid(problem.Detail, ExitCode.Refused),
            _ when problem.Type is Problem.StaleToken or Problem.OtherHolder =>
                new Answer.Invalid(problem.Detail, ExitCode.ConditionFalse),
            _ when problem.Type is Problem.SessionEnded => new Answer.Invalid(problem.Detail, ExitCode.Refused),
            401 or 403 => new Answer.Invalid(problem.Detail, ExitCode.Refused),
            _ => new Answer.Invalid(problem.Detail),
        };
    }

    private static string Reason(Exception e)
    {
        var reason = e.InnerException?.Message ?? e.Message;
        if (e is not HttpRequestException { HttpRequestError: HttpRequestError.SecureConnectionError })
            return reason;
        // SslStream wraps the exception of the certificate's check.
        reason = (e.InnerException?.InnerException as AuthenticationException)?.Message ?? reason;
        var hint = reason.Contains("--authority", StringComparison.Ordinal)
            ? ""
            : " Check that the node serves HTTPS, and that --authority names its authority.";
        return $"there is no secure connection. {reason.TrimEnd('.')}.{hint}";
    }

    private static string NotANode(HttpResponseMessage response) =>
        $"the server there is not a paxos node (HTTP {(int)response.StatusCode})" + response.StatusCode switch
        {
            HttpStatusCode.NotFound => ". An app needs MapPaxosAdmin or MapPaxosData, and its endpoint ends with /paxos",
            HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden => ", or a proxy or the app has refused your credentials",
            _ => "",
        };
}

internal sealed record EndpointStatus(string Endpoint, StatusDocument? Status, string? Problem)
{
    /// <summary>True: the node has answered, but the user may not see its status.</summary>
    [JsonIgnore]
    public bool IsRefused { get; init; }
}

/// <summary>Loads the CAs of the machine before an HTTPS request, so that this work does not count toward the timeout of the connection.</summary>
internal sealed class MachineAuthoritiesFirst(HttpMessageHandler inner) : DelegatingHandler(inner)
{
    protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        if (request.RequestUri?.Scheme == Uri.UriSchemeHttps)
            MachineAuthorities.Load();
        return base.SendAsync(request, cancellationToken);
    }
}

/// <summary>A request that any node answers with a JSON document.</summary>
/// <param name="Target">The path and the query.</param>
internal sealed record JsonRequest<T>(HttpMethod Method, string Target, JsonTypeInfo<T> Answer, string? IdempotencyKey = null, byte[]? Body = null)
{
    public HttpRequestMessage For(Uri endpoint)
    {
        var request = new HttpRequestMessage(Method, endpoint.At(Target)) { Content = Body is null ? null : new ByteArrayContent(Body) };
        if (IdempotencyKey is not null)
            request.Headers.Add(RepeatHeaders.IdempotencyKey, IdempotencyKey);
        return request;
    }
}
