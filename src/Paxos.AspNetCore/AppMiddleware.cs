using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Http.Timeouts;
using Microsoft.AspNetCore.RequestDecompression;
using Microsoft.Extensions.DependencyInjection;

namespace Paxos.AspNetCore;

/// <summary>Keeps the app's middleware from changing an answer, or from holding back or ending a watch.</summary>
internal static class AppMiddleware
{
    public static void Bypass(IEndpointConventionBuilder routes) => routes.Finally(endpoint =>
    {
        // No DisableCorsAttribute, with which the routes would fail in an app without that middleware. PolicyGuard refuses other sites.
        endpoint.Metadata.Add(new DisableRequestTimeoutAttribute());
        var route = endpoint.RequestDelegate!;
        endpoint.RequestDelegate = context =>
        {
            Disable(context);
            return route(context);
        };
    });

    private static void Disable(HttpContext context)
    {
        // Middleware that runs before the router sees no metadata.
        context.Features.Get<IHttpRequestTimeoutFeature>()?.DisableTimeout();
        // The compression reads this header once, in DisableBuffering or at the first write.
        context.Request.Headers.Remove("Accept-Encoding");
        context.Features.Get<IHttpResponseBodyFeature>()?.DisableBuffering();
        // The decompression keeps the length of the compressed body, which would cut off a value.
        if (context.RequestServices.GetService<IRequestDecompressionProvider>() is not null)
            context.Request.ContentLength = null;
        // Over plain HTTP, a browser does not say that a page of another site loads an image or a script.
        context.Response.Headers["Cross-Origin-Resource-Policy"] = "same-origin";
    }
}
