using Paxos.Actors.Exceptions;
using Proto = Paxos.Actors.Wire.Proto;

namespace Paxos.Actors.Clients;

/// <summary>The watches that clients have open at this node.</summary>
internal sealed class OpenWatches(TimeProvider time)
{
    private const int MaxWatches = 100_000;

    // Each call is checked for the key that it names. So it must not continue a watch of another key.
    private readonly Dictionary<(ulong Caller, ulong Watch, string Key), OpenWatch> watches = [];

    public void EndAll()
    {
        foreach (var watch in watches.Values)
            watch.Dispose();
    }

    public void EndIdle(TimeSpan idle)
    {
        foreach (var (key, _) in watches.Where(watch => watch.Value.TryEnd(idle)).ToList())
            watches.Remove(key);
    }

    /// <param name="begin">Begins the watch after the given index. Null: the watch begins with a reset.</param>
    public void Continue(Proto.Call call, Proto.WatchNext next, ReplyBox box, Func<ulong?, IAsyncEnumerable<Proto.WatchEvent>> begin)
    {
        var watch = WatchOf(box.Number, next, begin);
        _ = box.AnswerAsync(call.Id, async () => new Proto.Reply { Events = await watch.NextAsync(next.Page).ConfigureAwait(false) });
    }

    private OpenWatch WatchOf(ulong caller, Proto.WatchNext asked, Func<ulong?, IAsyncEnumerable<Proto.WatchEvent>> begin)
    {
        if (watches.TryGetValue((caller, asked.Id, asked.Key), out var open))
            return open;
        if (asked.Page > 0)
            throw new WatchLostException();
        if (watches.Count >= MaxWatches)
        {
            throw new NotAppliedException(
                NotAppliedReason.Overloaded, $"This node has reached its limit of {MaxWatches} watches. Watch at another node.");
        }
        return watches[(caller, asked.Id, asked.Key)] = new OpenWatch(begin(asked.HasAfter ? asked.After : null), time);
    }
}
