using System.Runtime.CompilerServices;
using Paxos.Actors.Log;

namespace Paxos.Actors.Registers;

/// <summary>Resumes a watch at a position, and gives each event its own. The streams below know only whole revisions.</summary>
/// <param name="source">Returns null until this process has met its cluster, which is before the first event.</param>
/// <param name="open">Begins a stream after a revision, or with a reset.</param>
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
        for (var (asked, mustReopen) = (mode, true); mustReopen;)
        {
            if (source() is { } known)
                cursor.Follow(known);
            (var isFirst, mustReopen) = (true, false);
            await foreach (var raw in open(cursor.Begin(), asked, ct).ConfigureAwait(false))
            {
                var step = stepOf(raw);
                var isReset = step.Kind == RegisterEventKind.Reset;
                // A client that follows a restore gets a reset from its new source.
                var mayBeNew = isFirst || (isReset && step.Revision != cursor.Position?.Revision);
                mustReopen = mayBeNew && source() is { } current && !cursor.Follow(current) && !isReset;
                // This node may never reach the consumer's revision, so only a linearizable reset is sure to come.
                if (isFirst && asked.IsLocal && cursor.IsBehind(step))
                    (asked, mustReopen) = (mode with { IsLocal = false }, true);
                if (mustReopen)
                    break;
                isFirst = false;
                if (cursor.Take(step))
                    yield return place(raw, cursor);
            }
        }
    }
}
