using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;

namespace Paxos.Node.Cli;

/// <summary>Adds the <see cref="RepeatHeaders"/> to each request with an idempotency key, so that it is applied at most once.</summary>
internal sealed class RepeatGuard
{
    // The last reading of each node's clock, by the authority of its address.
    private readonly ConcurrentDictionary<string, string> clocks = new(StringComparer.Ordinal);

    // When the first copy without an answer was sent, by idempotency key.
    private readonly ConcurrentDictionary<string, long> firstSent = new(StringComparer.Ordinal);

    public void OnProbed(Uri endpoint, HttpResponseMessage response)
    {
        if (response.Headers.TryGetValues(RepeatHeaders.Clock, out var readings))
            clocks[endpoint.Authority] = readings.First();
    }

    /// <summary>Returns the request's idempotency key, or null.</summary>
    public string? Prepare(HttpRequestMessage request)
    {
        if (!request.Headers.TryGetValues(RepeatHeaders.IdempotencyKey, out var keys))
            return null;
        var key = keys.First();
        if (clocks.TryGetValue(request.RequestUri!.Authority, out var reading))
            request.Headers.TryAddWithoutValidation(RepeatHeaders.Clock, reading);
        if (firstSent.TryGetValue(key, out var sentAt))
        {
            var withinMs = (long)Math.Ceiling(Stopwatch.GetElapsedTime(sentAt).TotalMilliseconds);
            request.Headers.Add(RepeatHeaders.RepeatedWithin, withinMs.ToString(CultureInfo.InvariantCulture));
        }
        return key;
    }

    /// <param name="sentAt">A timestamp of <see cref="Stopwatch"/>.</param>
    public void OnUnknown(string key, long sentAt) => firstSent.TryAdd(key, sentAt);
}
