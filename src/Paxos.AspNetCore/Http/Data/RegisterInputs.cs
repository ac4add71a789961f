using System.Globalization;
using System.Text;

namespace Paxos.AspNetCore.Http;

/// <summary>Reads the inputs that several routes share. An invalid one causes an <see cref="ArgumentException"/>.</summary>
internal static class RegisterInputs
{
    public const int MaxIdempotencyKeyBytes = 128;
    public const int MaxLimit = 1000;

    private const int DefaultLimit = 100;

    // A hundred years. Longer times could cause an overflow.
    private const decimal MaxTtlSeconds = 100m * 365 * 24 * 3600;

    public static ulong? Number(HttpContext context, string name) => RequestTarget.Parameter(context, name) is { } text ? Number(name, text) : null;

    public static ulong Number(string name, string text) =>
        ulong.TryParse(text.Trim(), NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number > 0
            ? number
            : throw new ArgumentException($"{name}: '{Excerpt.Of(text)}' must be a positive integer.");

    public static TimeSpan? Ttl(string? text)
    {
        if (text is null)
            return null;
        const decimal Millisecond = 0.001m;
        return QueryValues.Seconds(text) is { } seconds and >= Millisecond and <= MaxTtlSeconds
            // Rounded up, because a register must not expire before its TTL.
            ? TimeSpan.FromMilliseconds((long)Math.Ceiling(seconds / Millisecond))
            : throw new ArgumentException(
                $"ttl: '{Excerpt.Of(text)}' is no time from 1 ms to 100 years. Write seconds, or a number with a unit: "
                + "500ms, 10s, 5m, 1h or 7d. Without a ttl, the register does not expire.");
    }

    public static int Limit(HttpContext context)
    {
        if (RequestTarget.Parameter(context, "limit") is not { } text)
            return DefaultLimit;
        return int.TryParse(text.Trim(), NumberStyles.None, CultureInfo.InvariantCulture, out var limit) && limit is >= 1 and <= MaxLimit
            ? limit
            : throw new ArgumentException($"limit: '{Excerpt.Of(text)}' is no whole number from 1 to {MaxLimit}.");
    }

    public static string? IdempotencyKey(HttpContext context)
    {
        var given = context.Request.Headers[RepeatHeaders.IdempotencyKey];
        if (given.Count == 0)
            return null;
        return given is [{ Length: > 0 } key] && Encoding.UTF8.GetByteCount(key) <= MaxIdempotencyKeyBytes
            ? Caller.Of(context)?.User.OwnKey(key) ?? key
            : throw new ArgumentException($"{RepeatHeaders.IdempotencyKey}: give it once, with 1 to {MaxIdempotencyKeyBytes} bytes.");
    }
}
