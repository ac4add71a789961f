using System.Globalization;
using Microsoft.Net.Http.Headers;
using Paxos.Actors.Registers;

namespace Paxos.AspNetCore.Http;

/// <summary>Serves <c>/v1/registers/{key}</c> for one register, and <c>/v1/registers</c> for all registers with a prefix.</summary>
internal sealed class RegisterRoutes(Func<IRegisterStore> registers, RegisterWatch watch)
{
    public const string All = "/v1/registers";
    public const string Prefix = RequestTarget.Registers;
    public const string TtlHeader = "Paxos-TTL";
    public const string SessionHeader = "Paxos-Session";
    public const string Keep = "keep-lifetime";

    private static readonly string[] Conditions = [HeaderNames.IfMatch, HeaderNames.IfNoneMatch];
    private static readonly string[] Consistencies = ["linearizable", "local"];
    private static readonly RequestInputs OnlyInWatch = new([], [RegisterWatch.LastEventId]);

    /// <param name="multiKey">Null: the store has only single keys.</param>
    public void Map(IEndpointRouteBuilder app, MultiKeyRoutes? multiKey)
    {
        var all = Resource.Map(app, All, Rule.Prefix)
            .GetAndHead(ListAsync, new(["prefix", "after", "limit", "consistency", "watch"], [RegisterWatch.LastEventId]));
        multiKey?.Map(app, all);
        Resource.Map(app, Prefix, Rule.Key, hasName: true)
            .GetAndHead(ReadAsync, new(["consistency", "watch"], [.. Conditions, RegisterWatch.LastEventId]))
            .Put(WriteAsync, new(["ttl", "session", "fence", Keep], [.. Conditions, .. RepeatHeaders.WithKey]) { TakesBody = true })
            .Delete(DeleteAsync, new(["fence"], [.. Conditions, .. RepeatHeaders.WithKey]));
    }

    private async Task<Problem?> ListAsync(HttpContext context)
    {
        var prefix = RequestTarget.Parameter(context, "prefix") ?? "";
        if (prefix.StartsWith('/'))
            RequestInputs.Warn(context, "The prefix begins with a slash, but keys never begin with a slash.");
        if (IsWatch(context))
            return await WatchAsync(context, prefix, isPrefix: true, RequestInputs.Query("after", "limit"));
        OnlyInWatch.WarnIfPresent(context, "the request lacks watch=true");
        var page = await registers().RangeAsync(
            prefix, RequestTarget.Parameter(context, "after"), RegisterInputs.Limit(context), ConsistencyOf(context), context.RequestAborted);
        RequestMemory.Of(context).Reserve(page.Items.Sum(item => item.Key.Length + item.Value.Length));
        await context.Response.WriteAsJsonAsync(RangeDocument.From(page), DataJson.Http.RangeDocument, cancellationToken: context.RequestAborted);
        return null;
    }

    private async Task<Problem?> ReadAsync(HttpContext context)
    {
        var key = RequestTarget.Name(context);
        if (IsWatch(context))
            return await WatchAsync(context, key, isPrefix: false, new([], Conditions));
        OnlyInWatch.WarnIfPresent(context, "the request lacks watch=true");
        var conditions = Preconditions.Of(context);
        // RFC 9110, 13.2.1: the conditions do not apply to a request that fails without them.
        if (await registers().ReadAsync(key, ConsistencyOf(context), context.RequestAborted) is not { } item)
            return Problem.NoRegister(key);
        if (!conditions.Matches(item.Version))
            return Problem.OtherVersion(key, item.Version);
        context.Response.Headers.ETag = VersionTag.Of(item.Version);
        if (RegisterDocument.TtlOf(item) is { } ttl)
            context.Response.Headers[TtlHeader] = ttl.ToString(CultureInfo.InvariantCulture);
        if (item.Session is { } session)
            context.Response.Headers[SessionHeader] = session.ToString(CultureInfo.InvariantCulture);
        if (conditions.IsKnown(item.Version))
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
        var options = OptionsOf(context, Preconditions.Of(context).ForWrite()) with
        {
            Ttl = RegisterInputs.Ttl(RequestTarget.Parameter(context, "ttl")),
            Session = RegisterInputs.Number(context, "session"),
        };
        if (QueryValues.Flag(context, Keep))
        {
            if (options.Condition is not { Versions: null, Version: { } version })
                return Problem.BadRequest($"{Keep} needs the header If-Match with one version.");
            options = options.Replacing(version);
        }
        if (await RequestBody.ReadAsync(context, IRegisterStore.MaxValueBytes) is not { } value)
            return Problem.TooLarge("register", IRegisterStore.MaxValueBytes);
        var store = registers() is ReplicatedRegisters replicated
            ? Caller.Restrict(context, replicated).With(RepeatHeaders.OptionsOf(context))
            : registers();
        var written = await store.PutAsync(key, value, options, context.RequestAborted);
        if (!written.Happened)
            return Problem.OtherVersion(key, written.Version);
        context.Response.StatusCode = written.Created ? StatusCodes.Status201Created : StatusCodes.Status200OK;
        context.Response.Headers.ETag = VersionTag.Of(written.Version);
        return null;
    }

    private async Task<Problem?> DeleteAsync(HttpContext context)
    {
        var key = RequestTarget.Name(context);
        var conditions = Preconditions.Of(context);
        var store = (registers() as ReplicatedRegisters)?.With(RepeatHeaders.OptionsOf(context)) ?? registers();
        var deleted = await store.RemoveAsync(key, OptionsOf(context, conditions.ForDelete()), context.RequestAborted);
        if (!deleted.Happened)
            return deleted.Version == 0 && conditions.Match is null ? Problem.NoRegister(key) : Problem.OtherVersion(key, deleted.Version);
        context.Response.StatusCode = StatusCodes.Status204NoContent;
        return null;
    }

    private Task<Problem?> WatchAsync(HttpContext context, string keyOrPrefix, bool isPrefix, RequestInputs ignored)
    {
        ignored.WarnIfPresent(context, "a watch does not take it");
        var consistency = RequestTarget.Parameter(context, "consistency")?.Trim() ?? Consistencies[0];
        // Not an error, because a watch has always accepted any value.
        if (!Consistencies.Contains(consistency, StringComparer.OrdinalIgnoreCase))
            RequestInputs.Query("consistency").WarnIfPresent(context, $"it is none of {string.Join(", ", Consistencies)}");
        return watch.HandleAsync(context, keyOrPrefix, isPrefix, isLocal: consistency.Equals("local", StringComparison.OrdinalIgnoreCase));
    }

    private static RegisterOptions OptionsOf(HttpContext context, Condition condition) =>
        new() { Condition = condition, IdempotencyKey = RegisterInputs.IdempotencyKey(context), FencingToken = RegisterInputs.Number(context, "fence") };

    private static bool IsWatch(HttpContext context) => RequestTarget.Parameter(context, "watch") is { } text && QueryValues.Boolean(text) switch
    {
        null => throw new ArgumentException($"watch: '{Excerpt.Of(text)}' is neither true nor false."),
        // A response to HEAD has no body.
        true when !HttpMethods.IsGet(context.Request.Method) => throw new ArgumentException("watch: use GET."),
        { } isWatch => isWatch,
    };

    private static Consistency ConsistencyOf(HttpContext context) =>
        RequestTarget.Parameter(context, "consistency") is { } text && QueryValues.Choice("consistency", text, Consistencies) == "local"
            ? Consistency.Local
            : Consistency.Linearizable;
}
