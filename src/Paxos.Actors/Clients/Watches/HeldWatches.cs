using Akka.Actor;
using Akka.Event;
using Proto = Paxos.Actors.Wire.Proto;

namespace Paxos.Actors.Clients;

/// <summary>Tells the client's actor that the watch with this id asks for no more pages.</summary>
internal sealed record WatchEnded(ulong Id) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

/// <summary>Knows which member holds each watch of a client, and collects what that member must be told about it.</summary>
/// <remarks>A notice is sent once. If it is lost, the member drops the watch as idle.</remarks>
internal sealed class HeldWatches(PendingCalls pending)
{
    // Keeps a message far below the size of a frame.
    private const int MaxIds = 4096;

    // A member drops a watch after 30 s without a call.
    private static readonly TimeSpan KeepInterval = TimeSpan.FromSeconds(10);

    private readonly Dictionary<ulong, (PendingCall Last, Address? Member)> watches = [];
    private readonly List<(Address Member, ulong Id, bool HasEnded)> notices = [];
    private TimeSpan keptAt;

    public bool HasNotices => notices.Count > 0;

    public void OnCall(PendingCall call)
    {
        if (call.WatchId is { } id)
            watches[id] = (call, watches.GetValueOrDefault(id).Member);
    }

    public void OnSent(PendingCall call, Address member)
    {
        if (call.WatchId is not { } id)
            return;
        if (watches.GetValueOrDefault(id).Member != member)
            Release(id);
        watches[id] = (call, member);
    }

    public void End(ulong id)
    {
        Release(id);
        if (watches.Remove(id, out var watch) && pending.Contains(watch.Last))
            pending.Take(watch.Last).LoseWatch();
    }

    /// <summary>Releases the watches at a member that gets no more calls for them. A slow consumer's watch has no call to move.</summary>
    /// <param name="route">Null: the member gets no calls at all.</param>
    public void Leave(Address member, ServiceRoute? route)
    {
        var left = watches.Where(each => each.Value.Member == member && (route is null || each.Value.Last.Route == route));
        left.Select(each => each.Key).ToList().ForEach(Release);
    }

    /// <summary>Keeps each watch that is idle, or whose consumer is busy. A reset and a queue may have more than the history.</summary>
    public void OnTick(TimeSpan now)
    {
        if (now - keptAt < KeepInterval)
            return;
        keptAt = now;
        foreach (var (id, (last, member)) in watches)
        {
            if (member is not null && last.Done.IsCompleted)
                notices.Add((member, id, HasEnded: false));
        }
    }

    public List<(Address Member, Proto.WatchNotice Notice)> TakeNotices()
    {
        List<(Address, Proto.WatchNotice)> taken = [];
        foreach (var chunk in notices.GroupBy(each => each.Member).SelectMany(ofMember => ofMember.Chunk(MaxIds)))
        {
            var notice = new Proto.WatchNotice();
            foreach (var (_, id, hasEnded) in chunk)
                (hasEnded ? notice.Ended : notice.Kept).Add(id);
            taken.Add((chunk[0].Member, notice));
        }
        notices.Clear();
        return taken;
    }

    private void Release(ulong id)
    {
        if (watches.GetValueOrDefault(id) is not (var last, { } member))
            return;
        notices.Add((member, id, HasEnded: true));
        watches[id] = (last, null);
    }
}
