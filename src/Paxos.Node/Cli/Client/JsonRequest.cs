using System.Text.Json.Serialization.Metadata;
using Paxos.Node.Http;

namespace Paxos.Node.Client;

/// <summary>A request that any node answers with a JSON document.</summary>
/// <param name="Target">The path and the query.</param>
internal sealed record JsonRequest<T>(HttpMethod Method, string Target, JsonTypeInfo<T> Answer, string? IdempotencyKey = null, byte[]? Body = null)
{
    public HttpRequestMessage For(Uri endpoint)
    {
        var request = new HttpRequestMessage(Method, endpoint.At(Target)) { Content = Body is null ? null : new ByteArrayContent(Body) };
        if (IdempotencyKey is not null)
            request.Headers.Add(RegisterRoutes.IdempotencyKey, IdempotencyKey);
        return request;
    }
}
