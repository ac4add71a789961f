using System.Globalization;
using Paxos.Actors.Users;

namespace Paxos.Node.Http;

/// <summary>Serves <c>/v1/activity</c>: what the node has done in the last minutes.</summary>
internal sealed class ActivityRoute(RecentActivity activity)
{
    public const string Path = "/v1/activity";

    public void Map(IEndpointRouteBuilder app) => Resource.Map(app, Path, Rule.User).GetAndHead(ReadAsync, RequestInputs.Query("after"));

    private async Task<Problem?> ReadAsync(HttpContext context)
    {
        var (samples, events) = activity.After(DateTimeOffset.FromUnixTimeMilliseconds(After(context)));
        // The log may contain the names of decisions and leases.
        var mayReadAll = Caller.Of(context) is not { User: var user } || user.Refuse(Access.Read, "", isPrefix: true) is null;
        var document = new ActivityDocument(
            [.. samples.Select(SampleDocument.From)],
            mayReadAll ? [.. events.Select(e => new EventDocument(e.At.ToUnixTimeMilliseconds(), e.Level, e.Text))] : null);
        await context.Response.WriteAsJsonAsync(document, Json.Http.ActivityDocument, cancellationToken: context.RequestAborted);
        return null;
    }

    private static long After(HttpContext context)
    {
        // The year 9999, the last that a DateTimeOffset can have.
        const long Max = 253_402_300_799_999;
        return RequestTarget.Parameter(context, "after") is not { } text ? 0
            : long.TryParse(text.Trim(), NumberStyles.None, CultureInfo.InvariantCulture, out var at) && at <= Max ? at
            : throw new ArgumentException($"after: '{Excerpt.Of(text)}' is no time in milliseconds since 1970.");
    }
}
