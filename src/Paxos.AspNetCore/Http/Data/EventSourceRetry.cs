using Paxos.Actors.Exceptions;

namespace Paxos.AspNetCore.Http;

/// <summary>
/// Refuses the watch of a browser's <c>EventSource</c> so that it connects again. Any status but 200 would end it for good (HTML Living
/// Standard, section 9.2.3).
/// </summary>
internal static class EventSourceRetry
{
    /// <summary>Returns the refusal with which <see cref="WriteAsync"/> answers this failure, or null.</summary>
    public static Problem? RefusalFor(HttpContext context, PaxosException failure) =>
        !context.Response.HasStarted && Problem.From(failure) is { } problem && AppliesTo(context.Request, problem) ? problem : null;

    /// <summary>Answers any request with a refusal.</summary>
    public static Task RefuseAsync(HttpContext context, Problem refusal) =>
        AppliesTo(context.Request, refusal) ? WriteAsync(context, refusal) : refusal.WriteAsync(context);

    /// <summary>Returns true if the refusal is temporary, and the client accepts nothing but a stream, as an EventSource does.</summary>
    private static bool AppliesTo(HttpRequest request, Problem refusal) =>
        refusal.Status is StatusCodes.Status429TooManyRequests or StatusCodes.Status503ServiceUnavailable
            or StatusCodes.Status504GatewayTimeout
        && request.Headers.Accept == RegisterWatch.ContentType
        && HttpMethods.IsGet(request.Method)
        && request.Path.StartsWithSegments(RegisterRoutes.All)
        && request.Query["watch"] is [{ } watch]
        && QueryValues.Boolean(watch) == true;

    /// <summary>Writes a stream that ends at once, with the reason in a comment.</summary>
    public static Task WriteAsync(HttpContext context, Problem refusal)
    {
        Streaming.Begin(context.Response, RegisterWatch.ContentType);
        return context.Response.WriteAsync(RegisterEventWriter.Comment(refusal.Detail), context.RequestAborted);
    }
}
