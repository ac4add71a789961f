using System.Collections.Concurrent;
using System.Net;
using System.Net.Security;
using System.Security.Authentication;
using System.Threading.RateLimiting;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Logging.Abstractions;
using Paxos.Actors.Settings;
using Paxos.Remoting;
using Paxos.Remoting.Sockets;
using BadHttpRequestException = Microsoft.AspNetCore.Http.BadHttpRequestException;

namespace Paxos.Node.Http;

/// <summary>
/// Protects the HTTP server from clients that connect or ask too often, are too slow, or send no HTTP. It reads Kestrel's log to learn which
/// requests Kestrel has refused.
/// </summary>
internal sealed class ClientLimits : ILoggerFactory
{
    private const string Requests = "Microsoft.AspNetCore.Server.Kestrel.BadRequests";
    private const string Handshakes = "Microsoft.AspNetCore.Server.Kestrel.Https.Internal.HttpsConnectionMiddleware";

    private static readonly TimeSpan SlowAfter = TimeSpan.FromSeconds(5);

    // The client of the connection that the current task serves.
    private static readonly AsyncLocal<IPAddress?> Client = new();

    private readonly HttpLimits settings;
    private readonly PortCounts counts;
    private readonly ConnectionLimit connections;
    private readonly PartitionedRateLimiter<IPAddress>? rate;
    private readonly PortCounts.Refusals overRate;
    private readonly LogThrottle failures;

    // Kestrel reports a slow connection every second until it closes. The first report removes the connection's id, so it counts once.
    private readonly ConcurrentDictionary<string, bool> unreported = new();

    public ClientLimits(HttpLimits settings, PortCounts counts, Action<string> warn)
    {
        (this.settings, this.counts) = (settings, counts);
        connections = new ConnectionLimit(
            PortCounts.Http, settings.MaxConnections, settings.MaxConnectionsPerAddress, HttpLimits.Path, counts, warn);
        overRate = counts.RefusalsOf(PortCounts.Http, "max-requests-per-second");
        failures = new LogThrottle(LogThrottle.TenMinutes, warn);
        Bodies = new BodyLimits(settings, counts, failures);
        if (settings.MaxRequestsPerSecond > 0)
        {
            rate = PartitionedRateLimiter.Create<IPAddress, IPAddress>(client => RateLimitPartition.GetFixedWindowLimiter(
                client, _ => new() { PermitLimit = settings.MaxRequestsPerSecond, Window = TimeSpan.FromSeconds(1) }));
        }
    }

    public BodyLimits Bodies { get; }

    public int ConnectionBufferBytes => settings.ConnectionBufferBytes;

    public void Configure(KestrelServerLimits limits)
    {
        // Most routes have a lower limit, and name it in the error.
        limits.MaxRequestBodySize = settings.MaxBodyBytes;
        limits.MaxRequestHeadersTotalSize = settings.MaxHeaderBytes;
        limits.RequestHeadersTimeout = settings.HeaderTimeout;
        limits.MinRequestBodyDataRate = limits.MinResponseDataRate =
            settings.MinBytesPerSecond == 0 ? null : new MinDataRate(settings.MinBytesPerSecond, SlowAfter);
    }

    /// <summary>Serves a new connection, or closes it if there are too many.</summary>
    public async Task ServeAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        var client = AddressOf(connection.RemoteEndPoint);
        if (!connections.TryEnter(client))
        {
            connection.Abort();
            return;
        }
        Client.Value = client;
        unreported[connection.ConnectionId] = true;
        try
        {
            await next(connection);
        }
        finally
        {
            unreported.TryRemove(connection.ConnectionId, out _);
            connections.Leave(client);
        }
    }

    /// <summary>Returns null, or the refusal if the client has asked too often.</summary>
    public Problem? Refuse(HttpContext context)
    {
        using var lease = rate?.AttemptAcquire(ConnectionLimit.ClientOf(context.Connection.RemoteIpAddress ?? IPAddress.None));
        if (lease?.IsAcquired != false)
            return null;
        overRate.Add();
        failures.Warn($"HTTP: {context.Connection.RemoteIpAddress} sends more than {settings.MaxRequestsPerSecond} requests a second. Further ones are refused ({HttpLimits.Path}.max-requests-per-second).");
        return Problem.TooManyRequests(settings.MaxRequestsPerSecond);
    }

    /// <summary>Lets Kestrel write only what this class reads.</summary>
    public ILogger CreateLogger(string categoryName) => categoryName is Requests or Handshakes ? new KestrelLog(this) : NullLogger.Instance;

    public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException("Only this class reads Kestrel's log.");

    public void Dispose() => rate?.Dispose();

    private static IPAddress AddressOf(EndPoint? endpoint) => (endpoint as IPEndPoint)?.Address ?? IPAddress.None;

    private void OnRefused(string kind, string message, Exception? reason, string? connection)
    {
        var status = (reason as BadHttpRequestException)?.StatusCode;
        var limit = (kind, status) switch
        {
            ("RequestBodyMinimumDataRateNotSatisfied" or "ResponseMinimumDataRateNotSatisfied", _) => "min-bytes-per-second",
            (_, StatusCodes.Status408RequestTimeout) => "header-timeout",
            (_, StatusCodes.Status414UriTooLong or StatusCodes.Status431RequestHeaderFieldsTooLarge) => "max-header-bytes",
            _ => null,
        };
        if (limit == "min-bytes-per-second" && connection is not null && !unreported.TryRemove(connection, out _))
            return;
        if (limit is not null)
            counts.RefusalsOf(PortCounts.Http, limit).Add();
        var cause = (reason as AuthenticationException)?.GetBaseException().Message ?? reason?.Message;
        // ServerCertificates has logged why.
        if (cause?.Contains(nameof(RemoteCertificateValidationCallback), StringComparison.Ordinal) == true)
            return;
        var who = Client.Value is { } client ? $"of {client}" : "of a client";
        failures.Warn($"HTTP: a request {who} was refused, and its connection closed. {cause ?? message}", $"{who} {kind} {status}");
    }

    private sealed class KestrelLog(ClientLimits limits) : ILogger
    {
        // Kestrel also logs here that a handshake has succeeded, or that a client has gone.
        private static readonly string[] Refusals =
        [
            "ConnectionBadRequest", "RequestBodyMinimumDataRateNotSatisfied", "ResponseMinimumDataRateNotSatisfied", "AuthenticationFailed",
            "AuthenticationTimedOut",
        ];

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Debug;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (eventId.Name is { } name && Refusals.Contains(name))
                limits.OnRefused(name, formatter(state, exception), exception, ConnectionOf(state));
        }

        private static string? ConnectionOf(object? state) =>
            (state as IEnumerable<KeyValuePair<string, object?>>)?.FirstOrDefault(part => part.Key == "ConnectionId").Value as string;
    }
}
