using Paxos.Actors.Registers;
using Proto = Paxos.Actors.Wire.Proto;

namespace Paxos.Actors.Clients;

/// <summary>
/// The position of a watch. It lets the watch go on at another member, which may be behind, so that no event is missing or repeated. One
/// revision may have several events. They have the same order on all members.
/// </summary>
internal sealed class WatchPosition(ulong? after, bool isPrefix)
{
    // The caller has got all events up to this revision.
    private ulong? after = after;

    // The newest revision of which the caller has got events, perhaps not all. "told" is the number of these events. "again" is how many of
    // them a new watch has yet to repeat.
    private ulong last = after ?? 0;
    private int told;
    private int again;

    /// <summary>
    /// Prepares for a new watch. Returns the revision after which it must begin. Null: it must begin with the current state.
    /// </summary>
    public ulong? Reopen()
    {
        again = told;
        return after;
    }

    /// <summary>
    /// Returns true if the event is a reset to an older state than the caller has seen. The member is behind, so its watch cannot be used
    /// yet.
    /// </summary>
    public bool IsBehind(Proto.WatchEvent @event) => (RegisterEventKind)@event.Kind == RegisterEventKind.Reset && @event.Revision < last;

    /// <summary>Returns true if the caller has not got this event yet.</summary>
    public bool Take(Proto.WatchEvent @event)
    {
        switch ((RegisterEventKind)@event.Kind)
        {
            // The reset of a prefix has many events with the same revision. If the watch is lost before the last one, all of them must be
            // sent again.
            case RegisterEventKind.Reset:
                (after, last, told, again) = (isPrefix ? null : @event.Revision, @event.Revision, 0, 0);
                return true;
            case RegisterEventKind.Progress when @event.Revision < last || @event.Revision < after:
                return false;
            case RegisterEventKind.Progress:
                (after, last, told, again) = (@event.Revision, @event.Revision, 0, 0);
                return true;
            default:
                if (@event.Revision <= after)
                    return false;
                if (after is null || @event.Revision != last)
                    (after, last, told, again) = (@event.Revision - 1, @event.Revision, 0, 0);
                if (again > 0)
                {
                    again--;
                    return false;
                }
                told++;
                return true;
        }
    }
}
