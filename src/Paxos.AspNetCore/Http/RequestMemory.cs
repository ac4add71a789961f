using Microsoft.AspNetCore.Http.Features;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Limits;

namespace Paxos.AspNetCore.Http;

/// <summary>Counts the bytes that one request keeps in memory, until the request ends.</summary>
/// <param name="all">The bytes of all requests.</param>
internal sealed class RequestMemory(SharedBuffer all, int pieceBytes, Func<Exception> refuse) : IDisposable
{
    /// <summary>This many bytes are never refused, so that small requests go on while large ones are at the limit.</summary>
    public const int FreeBytes = 4096;

    private const double MaxLoadAfterWrite = 1.5;

    private SharedBuffer.Part? held;

    public static RequestMemory Of(HttpContext context) => context.Features.GetRequiredFeature<RequestMemory>();

    /// <summary>Reserves this many bytes in place of those that were reserved before.</summary>
    /// <exception cref="NotAppliedException">The other requests hold too many bytes.</exception>
    public void Reserve(int bytes)
    {
        if (!TryHold(bytes, maxLoad: 1))
            throw refuse();
    }

    /// <summary>Reserves the bytes of the answer to a write that is applied already. They may exceed the limit a little.</summary>
    /// <exception cref="OutcomeUnknownException">The other requests hold too many bytes.</exception>
    public void ReserveForApplied(int bytes)
    {
        if (!TryHold(bytes, MaxLoadAfterWrite))
            throw new OutcomeUnknownException(
                $"The request was applied, but its response was dropped because of a memory limit. {refuse().Message}");
    }

    /// <summary>Writes a value in pieces. Kestrel copies all bytes of a write, and keeps them until the client has read them.</summary>
    public async Task WriteAsync(Stream body, ReadOnlyMemory<byte> value, CancellationToken ct)
    {
        for (; value.Length > pieceBytes; value = value[pieceBytes..])
            await body.WriteAsync(value[..pieceBytes], ct);
        await body.WriteAsync(value, ct);
    }

    public void Dispose() => held?.Close();

    private bool TryHold(int bytes, double maxLoad)
    {
        if (bytes <= FreeBytes)
            return true;
        held ??= all.NewPart();
        var before = held.Bytes;
        held.Set(bytes);
        // A request that is alone may be larger than the limit.
        if (bytes <= before || held.TotalLoad <= maxLoad || all.Bytes <= bytes)
            return true;
        held.Set(0);
        return false;
    }
}
