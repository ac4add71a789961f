using System.Runtime.CompilerServices;
using Paxos.Actors.Log;

namespace Paxos.Actors.Registers;

/// <summary>Resumes a watch at a position, and gives each event its own. The streams below know only whole revisions.</summary>
/// <param name="source">Returns null until this process has met its cluster, which is before the first event.</param>
/// <param name="open">Begins a stream after a revision, or with a reset. If that stream ends, the next one follows.</param>
/// <param name="place">Returns the event for the consumer, when the cursor has taken it.</param>
internal sealed class PositionedWatch<TRaw, TEvent>(
    Func<WatchSource?> source,
    Func<ulong?, WatchMode, CancellationToken, IAsyncEnumerable<TRaw>> open,
    Func<TRaw, WatchStep> stepOf,
    Func<TRaw, WatchCursor, TEvent> place)
{
    public async IAsyncEnumerable<TEvent> RunAsync(
        WatchPosition? after, string keyOrPrefix, bool isPrefix, WatchMode mode, [EnumeratorCancellation] CancellationToken ct)
    {
        var cursor = new WatchCursor(after, keyOrPrefix, isPrefix);
        for (var isBehind = false; ;)
        {
            if (source() is { } known)
                cursor.Follow(known);
            // A node that lags may never reach the consumer's revision, so only a linearizable reset is sure to come.
            var asked = mode with { IsLocal = mode.IsLocal && !isBehind };
            (var isFirst, isBehind) = (true, false);
            await foreach (var raw in open(cursor.Begin(), asked, ct).ConfigureAwait(false))
            {
                var step = stepOf(raw);
                // The position belongs to another source than the one that has answered.
                if (isFirst && source() is { } current && !cursor.Follow(current) && step.Kind != RegisterEventKind.Reset)
                    break;
                if (isBehind = asked.IsLocal && cursor.IsBehind(step))
                    break;
                isFirst = false;
                if (cursor.Take(step))
                    yield return place(raw, cursor);
            }
        }
    }
}
