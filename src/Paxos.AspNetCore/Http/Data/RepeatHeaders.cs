using System.Globalization;
using Paxos.Actors.Log;
using Paxos.Actors.Platforms;

namespace Paxos.AspNetCore.Http;

/// <summary>
/// The headers with which a client says that another node may have a copy of its request. The log then does not apply the request if it may
/// have forgotten the idempotency key.
/// </summary>
internal static class RepeatHeaders
{
    public const string IdempotencyKey = ApiHeaders.IdempotencyKey;

    /// <summary>The milliseconds since the client sent the first copy.</summary>
    public const string RepeatedWithin = "Paxos-Repeated-Within";

    /// <summary>A reading of this node's clock, which the client sends back. It shows if a first copy arrives late.</summary>
    public const string Clock = "Paxos-Clock";

    /// <summary>If a request's <see cref="Clock"/> is at most this old, a node assumes that no retry has been sent yet.</summary>
    public const long FreshMs = 2000;

    // Behind a load balancer or after a restart, a request may have the reading of another clock.
    private static readonly string Process = $"{Guid.NewGuid():N}.";

    /// <summary>The headers of a write that a client may repeat.</summary>
    public static IReadOnlyList<string> WithKey { get; } = [IdempotencyKey, RepeatedWithin, Clock];

    public static string ReadClock() => Process + Platform.Real.NowMs.ToString(CultureInfo.InvariantCulture);

    public static void AddClock(IHeaderDictionary response) => response[Clock] = ReadClock();

    /// <summary>Must be called after the body has arrived.</summary>
    /// <exception cref="ArgumentException">A header is malformed.</exception>
    public static CallOptions OptionsOf(HttpContext context)
    {
        var (repeated, readAtMs) = (context.Request.Headers[RepeatedWithin], TimeOf(context.Request.Headers[Clock]));
        if (repeated.Count == 0)
            return new CallOptions { FreshUntilMs = readAtMs + FreshMs };
        var ageMs = (Platform.Real.NowMs - readAtMs) ?? 0;
        return uint.TryParse($"{repeated}".Trim(), NumberStyles.None, CultureInfo.InvariantCulture, out var withinMs)
            ? new CallOptions { RepeatedWithinMs = Math.Max(1, withinMs + (ulong)ageMs) }
            : throw new ArgumentException($"{RepeatedWithin}: give it once, with a whole number of milliseconds.");
    }

    private static long? TimeOf(string? reading) =>
        reading?.StartsWith(Process, StringComparison.Ordinal) == true
        && long.TryParse(reading.AsSpan(Process.Length), NumberStyles.None, CultureInfo.InvariantCulture, out var thenMs)
            ? Math.Min(thenMs, Platform.Real.NowMs)
            : null;
}
