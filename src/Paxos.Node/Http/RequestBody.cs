using System.Buffers;

namespace Paxos.Node.Http;

internal static class RequestBody
{
    /// <returns>Null: the body is longer than the limit.</returns>
    /// <exception cref="BadHttpRequestException">The body is invalid, or its sender has lost a permission.</exception>
    public static async Task<byte[]?> ReadAsync(HttpContext context, int limit)
    {
        if (context.Request.ContentLength > limit)
            return null;
        try
        {
            var body = await ReadWithinAsync(context, limit);
            // A client may send a body for many minutes, and its permission was checked before.
            return Caller.Of(context) is { HasLostAccess: true }
                ? throw new BadHttpRequestException("The user was removed during the request.", StatusCodes.Status401Unauthorized)
                : body;
        }
        // Kestrel throws this exception if the size of a chunk is too large for a number.
        catch (IOException e) when (e is not BadHttpRequestException)
        {
            throw new BadHttpRequestException($"The body can't be read: {e.Message}", e);
        }
    }

    private static async Task<byte[]?> ReadWithinAsync(HttpContext context, int limit)
    {
        var request = context.Request;
        if (request.ContentLength is { } length)
        {
            // Kestrel makes sure that the body has exactly this length.
            var exact = GC.AllocateUninitializedArray<byte>((int)length);
            await request.Body.ReadExactlyAsync(exact, context.RequestAborted);
            return exact;
        }
        // One more byte shows that the body is too long.
        var rented = ArrayPool<byte>.Shared.Rent(limit + 1);
        try
        {
            var size = await request.Body.ReadAtLeastAsync(
                rented.AsMemory(0, limit + 1), limit + 1, throwOnEndOfStream: false, context.RequestAborted);
            return size > limit ? null : rented.AsSpan(0, size).ToArray();
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(rented);
        }
    }
}
