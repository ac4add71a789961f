using Paxos.Actors.Log;
using Paxos.Protocol.Registers;

namespace Paxos.Actors.Registers;

/// <summary>What a <see cref="WatchCursor"/> needs to know about an event.</summary>
/// <param name="Revision">The same in all events of one transaction or command.</param>
/// <param name="IsLast">True if the event certainly completes its revision or its reset. Ignored for progress.</param>
internal readonly record struct WatchStep(RegisterEventKind Kind, ulong Revision, string Key, bool IsLast)
{
    public static WatchStep Of(RegisterEvent next, bool isPrefix) => new(
        next.Kind,
        next.HasMore ? next.Revision + 1 : next.Revision,
        next.Key,
        IsLast: next.Kind == RegisterEventKind.Reset ? !isPrefix : !next.HasMore);

    public static WatchStep Of(TopicEvent next) => next.Kind switch
    {
        TopicEventKind.Reset => new(RegisterEventKind.Reset, next.Index, next.Topic, IsLast: true),
        TopicEventKind.Progress => new(RegisterEventKind.Progress, next.Index, next.Topic, IsLast: true),
        _ => new(RegisterEventKind.Put, next.Index, next.Topic, next.IsLast),
    };
}

/// <summary>
/// Follows one watch through several streams, each of which begins after a whole revision or with a reset. It drops the events that the
/// consumer has, and makes the position of each other one.
/// </summary>
/// <remarks>
/// Invariant: a cursor that begins at <see cref="Position"/> takes exactly the later events, or a reset. This relies on all nodes giving
/// the events of a revision in the same order.
/// </remarks>
internal sealed class WatchCursor
{
    private readonly uint filter;

    // The revision after which the stream has begun, and how many of its next events the consumer has.
    private ulong? begunAfter;
    private int repeated;

    // The last key of an unfinished reset in this stream.
    private string? resetKey;

    public WatchCursor(WatchPosition? after, string keyOrPrefix, bool isPrefix)
    {
        filter = WatchSource.FilterOf(keyOrPrefix, isPrefix);
        Position = after is { Count: > 0 } inside && inside.Filter != filter ? null : after;
        Source = after?.Source ?? 0;
    }

    /// <summary>The position after the last event that was taken. Null: the consumer has nothing.</summary>
    public WatchPosition? Position { get; private set; }

    /// <summary>Goes into the positions of the next events.</summary>
    public ulong Source { get; set; }

    /// <summary>True if the last event that was taken is the first one of a reset.</summary>
    public bool StartsReset { get; private set; }

    // The newest revision of which the consumer has an event.
    private ulong Newest => Position is { } at ? at.Revision + (at.Count > 0 ? 1UL : 0) : 0;

    /// <summary>Begins a stream, and returns the revision after which it must begin. Null: it must begin with a reset.</summary>
    public ulong? Begin()
    {
        (repeated, resetKey) = (Position?.Count ?? 0, null);
        return begunAfter = Position is { IsInReset: false } at ? at.Revision : null;
    }

    /// <summary>Adopts the source. Returns false, and forgets the position, if that belongs to another source.</summary>
    public bool Follow(WatchSource source)
    {
        Source = source.Hash;
        if (Position is not { } at || source.Has(at.Source, at.Revision))
            return true;
        Position = null;
        return false;
    }

    /// <summary>
    /// Returns true if the event is a reset to an older state than the consumer has. A local reset of a node that lags can be one.
    /// </summary>
    /// <remarks>A node resets to a state before the stream's start only if its group has never reached that revision.</remarks>
    public bool IsBehind(WatchStep step) =>
        step.Kind == RegisterEventKind.Reset && step.Revision < Newest && step.Revision >= (begunAfter ?? 0);

    /// <summary>Returns false if the consumer has the event already.</summary>
    public bool Take(WatchStep step)
    {
        var whole = new WatchPosition { Source = Source, Revision = step.Revision };
        StartsReset = false;
        if (step.Kind == RegisterEventKind.Reset)
        {
            // The keys of a reset ascend. A stream that has moved to another member may repeat a reset of the same revision.
            StartsReset = resetKey is null || step.Revision != Newest || RegisterKey.ByBytes.Compare(resetKey, step.Key) >= 0;
            (Position, repeated, resetKey) = (whole with { IsInReset = !step.IsLast }, 0, step.IsLast ? null : step.Key);
            return true;
        }
        var isProgress = step.Kind == RegisterEventKind.Progress;
        if (isProgress ? step.Revision < Newest : step.Revision <= Position?.Revision)
            return false;
        var count = !isProgress && step.Revision == Newest ? Position?.Count ?? 0 : 0;
        if (count > 0 && repeated > 0)
        {
            repeated--;
            return false;
        }
        (repeated, resetKey) = (0, null);
        Position = isProgress || step.IsLast ? whole : whole with { Revision = step.Revision - 1, Count = count + 1, Filter = filter };
        return true;
    }
}
