namespace Paxos.Node.Client;

/// <summary>
/// The position of a watch across several streams. It knows where the next stream must begin, and which of its events were reported before.
/// One revision may have several events, because keys can expire together, and a reset of a prefix has one event for each key. A stream may
/// break off between them.
/// </summary>
/// <param name="from">The revision after which the watch begins. Null: it begins with the current values.</param>
internal sealed class WatchCursor(ulong? from, bool isPrefix)
{
    // All events up to revision "whole" were reported, and "seen" events of revision "last". The stream will repeat "again" of those.
    private ulong? whole = from;
    private ulong last = from ?? 0;
    private int seen;
    private int again;
    private bool isResetting;

    /// <summary>The revision after which the next stream must begin. Null: it must begin with a reset.</summary>
    public ulong? After => isResetting ? null : whole;

    public void Begin() => again = seen;

    /// <summary>Returns true if the event was not reported before.</summary>
    public bool Advance(ulong revision)
    {
        if (revision <= whole || (revision == last && again-- > 0))
            return false;
        if (revision == last)
        {
            seen++;
            return true;
        }
        // A later revision has begun, so the last one is complete.
        if (last > 0)
            whole = last;
        (last, seen, again, isResetting) = (revision, 1, 0, false);
        return true;
    }

    /// <summary>Returns false if the node lags, so that the value is older than the last event.</summary>
    public bool Reset(ulong revision)
    {
        if (revision < last)
            return false;
        (last, seen, again, isResetting) = (revision, 0, 0, isPrefix);
        if (!isPrefix)
            whole = revision;
        return true;
    }

    /// <summary>The node has sent all events up to this revision.</summary>
    public void Progress(ulong revision)
    {
        if (revision < last)
            return;
        (whole, last, seen, again, isResetting) = (revision, revision, 0, 0, false);
    }
}
