using System.Globalization;
using System.Text;
using Paxos.Actors.Registers;

namespace Paxos.Node.Http;

/// <summary>Serves <c>/v1/registers/{key}</c> for one register, and <c>/v1/registers</c> for all registers with a prefix.</summary>
/// <param name="stopping">Ends the watches, which would otherwise delay the stop of the server.</param>
internal sealed class RegisterRoutes(IRegisterStore registers, Func<bool> hasLeader, TimeProvider time, CancellationToken stopping)
{
    public const string All = "/v1/registers";
    public const string Prefix = All + "/";
    public const string IdempotencyKey = "Idempotency-Key";
    public const int MaxIdempotencyKeyBytes = 128;
    public const int MaxLimit = 1000;
    private const int DefaultLimit = 100;

    // A hundred years. Longer times could cause an overflow.
    private const decimal MaxTtlSeconds = 100m * 365 * 24 * 3600;

    private readonly RegisterWatch watch = new(registers, hasLeader, time, stopping);

    public void Map(IEndpointRouteBuilder app)
    {
        Resource.Map(app, All, Rule.Prefix).GetAndHead(ListAsync);
        Resource.Map(app, Prefix, Rule.Key, hasName: true).GetAndHead(ReadAsync).Put(WriteAsync).Delete(DeleteAsync);
    }

    private async Task<Problem?> ListAsync(HttpContext context)
    {
        var prefix = RequestTarget.Parameter(context, "prefix") ?? "";
        if (IsWatch(context))
            return await watch.HandleAsync(context, prefix, isPrefix: true);
        var page = await registers.RangeAsync(
            prefix, RequestTarget.Parameter(context, "after"), Limit(context), ConsistencyOf(context), context.RequestAborted);
        RequestMemory.Of(context).Reserve(page.Items.Sum(item => item.Key.Length + item.Value.Length));
        await context.Response.WriteAsJsonAsync(RangeDocument.From(page), Json.Http.RangeDocument, cancellationToken: context.RequestAborted);
        return null;
    }

    private async Task<Problem?> ReadAsync(HttpContext context)
    {
        var key = RequestTarget.Name(context);
        if (IsWatch(context))
            return await watch.HandleAsync(context, key, isPrefix: false);
        if (await registers.ReadAsync(key, ConsistencyOf(context), context.RequestAborted) is not { } item)
            return Problem.NoRegister(key);
        var known = VersionTag.IsKnown(context.Request.Headers.IfNoneMatch, item.Version);
        context.Response.Headers.ETag = VersionTag.Of(item.Version);
        if (known)
        {
            context.Response.StatusCode = StatusCodes.Status304NotModified;
            return null;
        }
        context.Response.ContentType = "application/octet-stream";
        context.Response.ContentLength = item.Value.Length;
        await RequestMemory.Of(context).WriteAsync(context.Response.Body, item.Value, context.RequestAborted);
        return null;
    }

    private async Task<Problem?> WriteAsync(HttpContext context)
    {
        var key = RequestTarget.Name(context);
        var condition = VersionTag.OfWrite(context.Request.Headers, mayBeAbsent: true);
        var ttl = Ttl(context);
        var idempotencyKey = IdempotencyKeyOf(context);
        if (await RequestBody.ReadAsync(context, IRegisterStore.MaxValueBytes) is not { } value)
            return Problem.TooLarge("register", IRegisterStore.MaxValueBytes);
        var written = await registers.WriteAsync(key, value, condition, ttl, idempotencyKey, context.RequestAborted);
        if (!written.Happened)
            return Problem.OtherVersion(key, written.Version);
        context.Response.StatusCode = written.Created ? StatusCodes.Status201Created : StatusCodes.Status200OK;
        context.Response.Headers.ETag = VersionTag.Of(written.Version);
        return null;
    }

    private async Task<Problem?> DeleteAsync(HttpContext context)
    {
        var key = RequestTarget.Name(context);
        var condition = VersionTag.OfWrite(context.Request.Headers, mayBeAbsent: false);
        var deleted = await registers.DeleteAsync(key, condition, IdempotencyKeyOf(context), context.RequestAborted);
        if (!deleted.Happened)
            return condition.Version is null ? Problem.NoRegister(key) : Problem.OtherVersion(key, deleted.Version);
        context.Response.StatusCode = StatusCodes.Status204NoContent;
        return null;
    }

    // A response to HEAD has no body.
    private static bool IsWatch(HttpContext context) => RequestTarget.Parameter(context, "watch") switch
    {
        null or "false" => false,
        "true" when HttpMethods.IsGet(context.Request.Method) => true,
        "true" => throw new ArgumentException("watch: use GET."),
        var other => throw new ArgumentException($"watch: '{other}' is neither true nor false."),
    };

    private static Consistency ConsistencyOf(HttpContext context) => RequestTarget.Parameter(context, "consistency") switch
    {
        null or "linearizable" => Consistency.Linearizable,
        "local" => Consistency.Local,
        var other => throw new ArgumentException($"consistency: '{other}' is neither linearizable nor local."),
    };

    private static TimeSpan? Ttl(HttpContext context)
    {
        if (RequestTarget.Parameter(context, "ttl") is not { } text)
            return null;
        const decimal Millisecond = 0.001m;
        return decimal.TryParse(text, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var seconds)
            && seconds is >= Millisecond and <= MaxTtlSeconds
            // Rounded up, because a register must not expire before its TTL.
            ? TimeSpan.FromMilliseconds((long)Math.Ceiling(seconds / Millisecond))
            : throw new ArgumentException($"ttl: '{text}' is no number of seconds from 0.001 to {MaxTtlSeconds}.");
    }

    private static int Limit(HttpContext context)
    {
        if (RequestTarget.Parameter(context, "limit") is not { } text)
            return DefaultLimit;
        return int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var limit) && limit is >= 1 and <= MaxLimit
            ? limit
            : throw new ArgumentException($"limit: '{text}' is no whole number from 1 to {MaxLimit}.");
    }

    private static string? IdempotencyKeyOf(HttpContext context)
    {
        var given = context.Request.Headers[IdempotencyKey];
        if (given.Count == 0)
            return null;
        return given is [{ Length: > 0 } key] && Encoding.UTF8.GetByteCount(key) <= MaxIdempotencyKeyBytes
            ? Caller.Of(context)?.User.OwnKey(key) ?? key
            : throw new ArgumentException($"{IdempotencyKey}: give it once, with 1 to {MaxIdempotencyKeyBytes} bytes.");
    }
}
