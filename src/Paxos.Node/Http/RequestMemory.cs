using Microsoft.AspNetCore.Http.Features;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Limits;

namespace Paxos.Node.Http;

/// <summary>Counts the bytes that one request keeps in memory, until the request ends.</summary>
/// <param name="all">The bytes of all requests.</param>
internal sealed class RequestMemory(ClientLimits limits, SharedBuffer all) : IDisposable
{
    /// <summary>This many bytes are never refused, so that small requests go on while large ones are at the limit.</summary>
    public const int FreeBytes = 4096;

    private SharedBuffer.Part? held;

    public static RequestMemory Of(HttpContext context) => context.Features.GetRequiredFeature<RequestMemory>();

    /// <summary>Reserves this many bytes in place of those that were reserved before.</summary>
    /// <exception cref="NotAppliedException">The other requests hold too many bytes.</exception>
    public void Reserve(int bytes)
    {
        if (bytes <= FreeBytes)
            return;
        held ??= all.NewPart();
        held.Set(bytes);
        // A request that is alone may be larger than the limit.
        if (all.Bytes <= Math.Max(all.MaxBytes, bytes))
            return;
        held.Set(0);
        throw limits.RefuseBytes();
    }

    /// <summary>Writes a value in pieces. Kestrel copies all bytes of a write, and keeps them until the client has read them.</summary>
    public async Task WriteAsync(Stream body, ReadOnlyMemory<byte> value, CancellationToken ct)
    {
        var piece = limits.ConnectionBufferBytes;
        for (; value.Length > piece; value = value[piece..])
            await body.WriteAsync(value[..piece], ct);
        await body.WriteAsync(value, ct);
    }

    public void Dispose() => held?.Close();
}
