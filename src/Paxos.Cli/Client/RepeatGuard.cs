using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;

namespace Paxos.Cli.Client;

/// <summary>Adds the <see cref="RepeatHeaders"/> to each request with an idempotency key, so that it is applied at most once.</summary>
internal sealed class RepeatGuard
{
    // The margin covers the resolution of the timers, and of the node's clock.
    private static readonly TimeSpan FirstCopyIsFresh = TimeSpan.FromMilliseconds(RepeatHeaders.FreshMs + 100);

    // The last reading of each node's clock, by the authority of its address.
    private readonly ConcurrentDictionary<string, string> clocks = new(StringComparer.Ordinal);

    // When the first copy without an answer was sent, by idempotency key.
    private readonly ConcurrentDictionary<string, long> firstSent = new(StringComparer.Ordinal);

    public void OnProbed(Uri endpoint, HttpResponseMessage response)
    {
        if (response.Headers.TryGetValues(RepeatHeaders.Clock, out var readings))
            clocks[endpoint.Authority] = readings.First();
    }

    /// <summary>Returns the request's idempotency key, or null. A retry first waits until the first copy is no longer fresh.</summary>
    public async Task<string?> PrepareAsync(HttpRequestMessage request, CancellationToken ct)
    {
        if (!request.Headers.TryGetValues(RepeatHeaders.IdempotencyKey, out var keys))
            return null;
        var key = keys.First();
        if (clocks.TryGetValue(request.RequestUri!.Authority, out var reading))
            request.Headers.TryAddWithoutValidation(RepeatHeaders.Clock, reading);
        if (firstSent.TryGetValue(key, out var sentAt))
        {
            // Without this wait, the log could apply the retry, forget its key, and then apply a delayed first copy too.
            // The wait helps only if requests have the Clock header, from which a node computes their age.
            if (!clocks.IsEmpty && FirstCopyIsFresh - Stopwatch.GetElapsedTime(sentAt) is { Ticks: > 0 } rest)
                await Task.Delay(rest, ct);
            var withinMs = (long)Math.Ceiling(Stopwatch.GetElapsedTime(sentAt).TotalMilliseconds);
            request.Headers.Add(RepeatHeaders.RepeatedWithin, withinMs.ToString(CultureInfo.InvariantCulture));
        }
        return key;
    }

    /// <param name="sentAt">A timestamp of <see cref="Stopwatch"/>.</param>
    public void OnUnknown(string key, long sentAt) => firstSent.TryAdd(key, sentAt);
}
