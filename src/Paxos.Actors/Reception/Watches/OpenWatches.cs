using Paxos.Actors.ClientWire;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Users;
using Proto = Paxos.Actors.Wire.Proto;

namespace Paxos.Actors.Reception;

/// <summary>The watches that clients have open at this node.</summary>
internal sealed class OpenWatches(TimeProvider time, CallerCheck? check)
{
    // Applies to the watches of the apps, and separately to those that their library opens for keys and locks.
    private const int MaxWatches = 100_000;

    private readonly Dictionary<(ulong Caller, ulong Watch), Held> watches = [];
    private readonly Dictionary<(ulong Caller, ulong Id), (OpenIdleWatches Set, User? User)> idleSets = [];
    private int internalWatches;

    public void EndAll()
    {
        foreach (var held in watches.Values)
            held.Watch.Dispose();
    }

    public void EndIdle(TimeSpan idle)
    {
        foreach (var (key, _) in watches.Where(each => each.Value.Watch.TryEnd(idle)).ToList())
            End(key);
        foreach (var (key, _) in idleSets.Where(each => each.Value.Set.SinceLastCall >= idle).ToList())
            End(key);
    }

    public void OnNotice(ulong caller, Proto.WatchNotice notice)
    {
        foreach (var id in notice.Ended)
            End((caller, id));
        foreach (var id in notice.Kept)
            watches.GetValueOrDefault((caller, id))?.Watch.Keep();
    }

    /// <param name="begin">Begins the watch after the given index. Null: the watch begins with a reset.</param>
    /// <param name="user">Null: the cluster has no users.</param>
    public void Continue(
        Proto.Call call, Proto.WatchNext next, ReplyBox box, User? user, Func<ulong?, IAsyncEnumerable<Proto.WatchEvent>> begin)
    {
        var watch = WatchOf(box.Number, user, next, begin);
        _ = box.AnswerAsync(call.Id, async () =>
        {
            var page = await watch.NextAsync(next.Page).ConfigureAwait(false);
            return Checked(user, new Proto.Reply { Events = page });
        });
    }

    /// <summary>Answers the call for the idle watches of a client. Each watch was checked for this user when it began.</summary>
    public void ContinueIdle(Proto.Call call, ReplyBox box, User? user)
    {
        var key = (box.Number, call.Idle.Id);
        if (call.Idle.Page == 0 && idleSets.Count < MaxWatches)
            idleSets.TryAdd(key, (new OpenIdleWatches(time), user));
        if (!idleSets.TryGetValue(key, out var idle) || !Equals(idle.User, user))
            throw new WatchLostException();
        _ = box.AnswerAsync(
            call.Id, async () => Checked(user, new Proto.Reply { Idle = await idle.Set.NextAsync(call.Idle, Find).ConfigureAwait(false) }));

        OpenWatch? Find(ulong id) => watches.TryGetValue((box.Number, id), out var held) && Equals(held.User, user) ? held.Watch : null;
    }

    // The events may be from after the user's removal. The client then begins again, and that call is checked.
    private Proto.Reply Checked(User? user, Proto.Reply reply) =>
        user is null || check!.Holds(user) ? reply : throw new WatchLostException();

    private OpenWatch WatchOf(ulong caller, User? user, Proto.WatchNext asked, Func<ulong?, IAsyncEnumerable<Proto.WatchEvent>> begin)
    {
        // Each call is checked for the key that it names. So it must not continue a watch of another key.
        if (watches.TryGetValue((caller, asked.Id), out var held))
            return held.Key == asked.Key && Equals(held.User, user) ? held.Watch : throw new WatchLostException();
        if (asked.Page > 0)
            throw new WatchLostException();
        if ((asked.IsInternal ? internalWatches : watches.Count - internalWatches) >= MaxWatches)
        {
            throw new NotAppliedException(
                NotAppliedReason.Overloaded, $"This node has reached its limit of {MaxWatches} watches. Watch at another node.");
        }
        var open = new OpenWatch(begin(asked.HasAfter ? asked.After : null), time, isResumed: asked.HasAfter);
        watches.Add((caller, asked.Id), new Held(open, asked.Key, user, asked.IsInternal));
        internalWatches += asked.IsInternal ? 1 : 0;
        return open;
    }

    private void End((ulong Caller, ulong Watch) key)
    {
        idleSets.Remove(key);
        if (!watches.Remove(key, out var held))
            return;
        held.Watch.Dispose();
        internalWatches -= held.IsInternal ? 1 : 0;
    }

    private sealed record Held(OpenWatch Watch, string Key, User? User, bool IsInternal);
}
