using Paxos.Actors.Exceptions;

namespace Paxos.AspNetCore.Http;

/// <summary>The headers and the error handling that all responses have in common.</summary>
internal static class Responses
{
    public static void Protect(HttpContext context)
    {
        // Otherwise a page of another site could load a register's value as a script, and so read it.
        context.Response.Headers.XContentTypeOptions = "nosniff";
        // A cached answer, also a cached 404, would make a linearizable read stale.
        context.Response.Headers.CacheControl = "no-store";
    }

    public static async Task FailAsync(HttpContext context, Exception failure, Action<Exception> onBug)
    {
        // The client has closed the connection. Its operation may still happen.
        if (context.RequestAborted.IsCancellationRequested)
            return;
        if (context.Response.HasStarted)
        {
            // The client can only see the error as a broken connection.
            if (failure is not (PaxosException or BadHttpRequestException))
                onBug(failure);
            context.Abort();
            return;
        }
        var problem = Problem.From(failure);
        if (problem is null)
            onBug(failure);
        await (problem ?? Problem.Internal()).WriteAsync(context);
    }
}
