using System.Text.Json.Serialization;
using Paxos.Actors.Exceptions;

namespace Paxos.AspNetCore.Http;

/// <summary>An error response (RFC 9457). 503: the operation was certainly not applied. 504: the outcome is unknown.</summary>
internal sealed record Problem(int Status, string Type, string Title, string Detail)
{
    public const string Prefix = "urn:paxos:problem:";
    public const string ContentType = "application/problem+json";
    public const string Overloaded = Prefix + "overloaded";
    public const string NoLeader = Prefix + "no-leader";
    public const string NotMember = Prefix + "not-member";
    public const string NotReady = Prefix + "not-ready";
    public const string Forming = Prefix + "forming";
    public const string Absent = Prefix + "absent";
    public const string Mismatch = Prefix + "version-mismatch";
    public const string SessionEnded = Prefix + "session-ended";
    public const string Retired = Prefix + "retired";
    public const string RetirementRefused = Prefix + "retirement-refused";
    public const string NotDecided = Prefix + "undecided";
    public const string StaleToken = Prefix + "stale-token";
    public const string NoPath = Prefix + "not-found";
    public const string LeasesOff = Prefix + "leases-off";
    public const string LockTaken = Prefix + "lock-taken";
    public const string LockQueued = Prefix + "lock-queued";
    public const string LockLost = Prefix + "lock-lost";
    public const string OtherHolder = Prefix + "other-holder";

    // Enough for the nodes to hear each other again.
    private const int RetryAfterSeconds = 1;

    [JsonIgnore]
    public string? Allow { get; init; }

    [JsonIgnore]
    public string? ETag { get; init; }

    /// <summary>The owner that holds a lock.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Holder { get; init; }

    /// <summary>The caller's place in the queue of a lock.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Ticket { get; init; }

    public static Problem BadRequest(string detail) => new(400, Prefix + "bad-request", "The request is invalid", detail);

    public static Problem NotFound(string detail) => new(404, NoPath, "There is nothing here", detail);

    public static Problem NoLeases() =>
        new(404, LeasesOff, "There are no locks", "This node has no locks, leases and elections, because paxos.leases is off.");

    public static Problem Undecided(string name) =>
        new(404, NotDecided, "Undecided", $"Nothing was decided for '{name}' when this read began.");

    public static Problem NoRegister(string key) => new(404, Absent, "Absent", $"Nothing is at '{key}'.");

    /// <param name="current">0: the register does not exist.</param>
    public static Problem OtherVersion(string key, ulong current) =>
        new(412, Mismatch, "The version does not match", current == 0 ? $"Nothing is at '{key}'." : $"'{key}' has the version {current}.")
        {
            ETag = current == 0 ? null : VersionTag.Of(current),
        };

    public static Problem OtherCluster(string own) => new(
        421, Prefix + "other-cluster", "Other cluster", $"The node belongs to the cluster '{own}', and the request is for another one.");

    public static Problem UnknownHost(string host) => new(
        421,
        Prefix + "unknown-host",
        "Unknown host name",
        $"This node does not know '{Excerpt.Of(host)}' as one of its names. Use its IP address, or add the name to paxos.http-hosts in the node's configuration file.");

    /// <param name="host">With the port.</param>
    public static Problem ForeignOrigin(string host) => new(
        403,
        Prefix + "foreign-origin",
        "Request from another web site",
        $"Only web pages from http://{Excerpt.Of(host)}/ and from the other nodes of the cluster may use this node. Use a client other than a browser, or serve the page and the node through one proxy.");

    public static Problem Unauthenticated(string detail) => new(401, Prefix + "unauthenticated", "Unknown user", detail);

    public static Problem Forbidden(string detail) => new(403, Prefix + "forbidden", "Missing permission", detail);

    public static Problem NoUser(string name) => new(404, Absent, "Absent", $"There is no user {name}.");

    public static Problem UserConflict(string detail) => new(409, Prefix + "user-conflict", "The users were not changed", detail);

    public static Problem MethodNotAllowed(string method, string allow) =>
        new(405, Prefix + "method-not-allowed", "Method not allowed", $"{Excerpt.Of(method)} is not allowed here. Use one of {allow}.") { Allow = allow };

    public static Problem TooLarge(string whose, int limit) =>
        new(413, Prefix + "too-large", "The value is too large", $"A {whose}'s value has at most {limit} bytes.");

    public static Problem TransactionTooLarge(int limit) =>
        new(413, Prefix + "too-large", "The transaction is too large", $"The JSON of a transaction has at most {limit} bytes.");

    /// <param name="limit">Requests in one second.</param>
    public static Problem TooManyRequests(int limit) => new(
        429, Prefix + "too-many-requests", "Too many requests", $"This node takes at most {limit} requests a second from one address. Try again later.");

    public static Problem Unavailable(string type, string detail) => new(503, type, "Not done, for certain", detail);

    /// <summary>Returns null if the exception is a bug.</summary>
    public static Problem? From(Exception e) => e switch
    {
        NotAppliedException { Reason: NotAppliedReason.QuotaExceeded } => new(507, Prefix + "quota-exceeded", "The quota is reached", e.Message),
        NotAppliedException { Reason: NotAppliedReason.Forbidden } => Forbidden(e.Message),
        NotAppliedException { Reason: var reason } => Unavailable(TypeOf(reason), e.Message),
        OutcomeUnknownException => new(504, Prefix + "outcome-unknown", "The outcome is unknown", e.Message),
        DecisionRetiredException => new(410, Retired, "The name is retired", e.Message),
        RetirementRefusedException => new(409, RetirementRefused, "Nothing was retired", e.Message),
        StaleFencingTokenException => new(409, StaleToken, "The fencing token is stale", e.Message),
        SessionExpiredException { RegisterSession: not null } => new(410, SessionEnded, "The session has ended", e.Message),
        // The node's own session has expired. The next request uses a new one.
        SessionExpiredException => Unavailable(NoLeader, e.Message),
        MembershipRefusedException => new(409, Prefix + "membership-refused", "The members were not changed, for certain", e.Message),
        KeyConflictException => new(422, Prefix + "key-conflict", "The idempotency key was used for something else", e.Message),
        // .NET appends the name of a method's parameter, which means nothing to the caller.
        ArgumentException { ParamName: { Length: > 0 } name } =>
            BadRequest(e.Message.Replace(new ArgumentException("", name).Message, "", StringComparison.Ordinal)),
        ArgumentException => BadRequest(e.Message),
        BadHttpRequestException { StatusCode: 401 } => Unauthenticated(e.Message),
        BadHttpRequestException { StatusCode: var status } => BadRequest(e.Message) with { Status = status },
        _ => null,
    };

    public static Problem NotImported(string detail) => new(409, Prefix + "import-refused", "Nothing was imported", detail);

    public static Problem Internal() =>
        new(500, Prefix + "internal", "Internal error", "This is a bug in the node, and its log has the details. The outcome of the request is unknown.");

    public async Task WriteAsync(HttpContext context)
    {
        context.Response.StatusCode = Status;
        if (Status == StatusCodes.Status401Unauthorized)
            context.Response.Headers.WWWAuthenticate = "Bearer";
        if (Allow is not null)
            context.Response.Headers.Allow = Allow;
        if (ETag is not null)
            context.Response.Headers.ETag = ETag;
        if (Status is StatusCodes.Status503ServiceUnavailable or StatusCodes.Status429TooManyRequests)
            context.Response.Headers.RetryAfter = $"{RetryAfterSeconds}";
        await context.Response.WriteAsJsonAsync(this, AdminJson.Http.Problem, ContentType, context.RequestAborted);
    }

    private static string TypeOf(NotAppliedReason reason) => reason switch
    {
        NotAppliedReason.Overloaded => Overloaded,
        NotAppliedReason.NotMember => NotMember,
        NotAppliedReason.Forming => Forming,
        // Decisions need a quorum and no leader, but the client must do the same: retry later.
        _ => NoLeader,
    };
}
