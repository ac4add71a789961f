using Microsoft.AspNetCore.OutputCaching;

namespace Paxos.AspNetCore;

/// <summary>Turns the app's output cache off for the paths of Paxos. It would repeat answers, and let a watch wait for its twin.</summary>
internal sealed class NeverCached : IOutputCachePolicy
{
    public ValueTask CacheRequestAsync(OutputCacheContext context, CancellationToken cancellation)
    {
        var http = context.HttpContext;
        // A cache that runs before the router knows no endpoint.
        var isOurs = http.GetEndpoint() is { } endpoint
            ? endpoint.Metadata.GetMetadata<NeverCached>() is not null
            : http.Request.Path.Value?.Contains(PaxosEndpoints.Versioned, StringComparison.OrdinalIgnoreCase) == true;
        if (isOurs)
            (context.EnableOutputCaching, context.AllowCacheLookup, context.AllowCacheStorage) = (false, false, false);
        return default;
    }

    public ValueTask ServeFromCacheAsync(OutputCacheContext context, CancellationToken cancellation) => default;

    public ValueTask ServeResponseAsync(OutputCacheContext context, CancellationToken cancellation) => default;
}
