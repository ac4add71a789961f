namespace Paxos.AspNetCore.Http;

internal static class Streaming
{
    /// <summary>Sets the headers of a response whose parts must reach the client as they are written. nginx buffers by default.</summary>
    public static void Begin(HttpResponse response, string contentType)
    {
        response.ContentType = contentType;
        response.Headers["X-Accel-Buffering"] = "no";
    }
}
