using System.Text;
using System.Text.Unicode;
using Paxos.Actors.Exceptions;

namespace Paxos.AspNetCore.Http;

internal static class RequestBody
{
    /// <returns>Null: the body is longer than the limit.</returns>
    /// <exception cref="BadHttpRequestException">The body is invalid, or its sender was removed.</exception>
    /// <exception cref="NotAppliedException">The requests in progress hold too many bytes, or a permission was lost.</exception>
    public static async Task<byte[]?> ReadAsync(HttpContext context, int limit)
    {
        if (context.Request.ContentLength > limit)
            return null;
        try
        {
            var body = await ReadWithinAsync(context, limit);
            // A client may send a body for many minutes, and its permission was checked before.
            return Caller.Of(context)?.Loss() is { } loss ? throw loss : body;
        }
        // Kestrel throws this exception if the size of a chunk is too large for a number.
        catch (IOException e) when (e is not BadHttpRequestException)
        {
            throw new BadHttpRequestException($"The body can't be read: {e.Message}", e);
        }
    }

    /// <summary>Returns true if the body is valid UTF-8, or starts with a UTF-16 byte order mark.</summary>
    public static bool IsText(byte[] body) => body is [0xFF, 0xFE, ..] or [0xFE, 0xFF, ..] || Utf8.IsValid(body);

    /// <summary>Decodes UTF-8, or the encoding that a byte order mark names. Windows PowerShell writes files in UTF-16.</summary>
    public static string TextOf(byte[] body)
    {
        using var reader = new StreamReader(new MemoryStream(body), Encoding.UTF8, detectEncodingFromByteOrderMarks: true);
        return reader.ReadToEnd();
    }

    private static async Task<byte[]?> ReadWithinAsync(HttpContext context, int limit)
    {
        var request = context.Request;
        // The admin routes of an app do not count the bytes, because they take only small bodies.
        var memory = context.Features.Get<RequestMemory>();
        if (request.ContentLength is { } length)
        {
            memory?.Reserve((int)length);
            // Kestrel makes sure that the body has exactly this length.
            var exact = GC.AllocateUninitializedArray<byte>((int)length);
            await request.Body.ReadExactlyAsync(exact, context.RequestAborted);
            return exact;
        }
        // The buffer grows with the body, so that a small body reserves nothing. One more byte than the limit shows that it is too long.
        var buffer = new byte[Math.Min(RequestMemory.FreeBytes, limit + 1)];
        var size = 0;
        while (true)
        {
            size += await request.Body.ReadAtLeastAsync(
                buffer.AsMemory(size), buffer.Length - size, throwOnEndOfStream: false, context.RequestAborted);
            if (size > limit)
                return null;
            if (size < buffer.Length)
                return buffer.AsSpan(0, size).ToArray();
            var larger = 2 * size < limit ? 2 * size : limit + 1;
            memory?.Reserve(larger);
            Array.Resize(ref buffer, larger);
        }
    }
}
