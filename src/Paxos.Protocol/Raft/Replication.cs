using Paxos.Protocol.Log;

namespace Paxos.Protocol.Raft;

/// <summary>
/// Copies the log of the leader to the other members, and finds out from their answers what is committed (P 5.3).
/// </summary>
internal sealed class Replication(ulong term, ServerLog log, LeaderContext context)
{
    private readonly NodeId self = context.Self;
    private readonly GroupView group = context.Group;
    private readonly LogOptions options = context.Options;
    private readonly SortedDictionary<NodeId, Follower> followers = [];

    // This server's own disk has the log up to this slot. The entries are sent before that (T 10.2.1).
    private ulong durableThrough;

    /// <summary>How far the log of each member goes.</summary>
    public ProgressTracker Progress { get; } = new();

    /// <summary>
    /// The last slot that a majority has on disk, if its entry is of this term. Earlier entries are committed with it. Copies of an older
    /// entry do not count, because a later leader may still delete them (P 5.4.2, figure 8).
    /// </summary>
    public ulong CommittedThrough
    {
        get
        {
            var voters = group.Configuration.Voters.AsSpan();
            Span<ulong> held = stackalloc ulong[voters.Length];
            for (var i = 0; i < voters.Length; i++)
                held[i] = voters[i].Id == self ? durableThrough : followers[voters[i].Id].Match;
            var through = Quorum.ReachedByMajority(held);
            return through > log.Committed && log.TermAt(through) == term ? through : log.Committed;
        }
    }

    /// <summary>True if a member that the leader hears lacks something.</summary>
    public bool IsUnderWay
    {
        get
        {
            foreach (var (node, follower) in followers)
            {
                if (group.Hears(node) && (follower.IsBehind(log) || IsForgotten(follower)))
                    return true;
            }
            return false;
        }
    }

    /// <summary>Returns true if the member has the whole log of the leader on its disk.</summary>
    public bool HasAll(NodeId node) => followers.TryGetValue(node, out var follower) && follower.Match == log.Last;

    /// <summary>The members have changed, or a new leader begins.</summary>
    public void OnConfiguration()
    {
        foreach (var gone in followers.Values.Where(follower => !group.Configuration.Names(follower.Member)).ToList())
        {
            followers.Remove(gone.Member.Id);
            Progress.Forget(gone.Member.Id);
        }
        foreach (var node in group.Configuration.Everyone.AsSpan())
        {
            if (node != self && !followers.ContainsKey(node))
                followers.Add(node, new Follower(group.Configuration.Find(node)!.Value, log.Last + 1, options.Retry, options.BurstPages));
        }
    }

    /// <summary>A member has answered, or this server's own disk has written an entry.</summary>
    public void On(NodeId from, Appended answer, Now now, Effects effects)
    {
        if (from == self)
        {
            durableThrough = Math.Max(durableThrough, answer.Slot);
            Progress.Add(self, durableThrough, isInMemory: false);
        }
        else if (followers.TryGetValue(from, out var follower))
        {
            if (answer.IsMatch)
            {
                follower.OnMatch(answer, group.Connectivity.RoundTripMs(from), now);
                Progress.Add(from, follower.Match, isInMemory: false);
            }
            else if (follower.OnRefusal(answer, log))
            {
                Send(follower, now, effects);
            }
        }
    }

    /// <summary>Sends each member the entries that it has not got yet.</summary>
    public void Send(Now now, Effects effects)
    {
        foreach (var follower in followers.Values)
        {
            while (follower.MaySend(log, options.Window))
                Send(follower, now, effects);
        }
    }

    public void OnRetry(Now now, Effects effects)
    {
        foreach (var follower in followers.Values)
        {
            if (follower.OnRetry(now) || IsForgotten(follower))
                Send(follower, now, effects);
        }
    }

    /// <summary>Tells a member that this server leads. The member may have missed messages, or may have restarted.</summary>
    public void Announce(NodeId node, Now now, Effects effects)
    {
        if (!followers.TryGetValue(node, out var follower))
            return;
        follower.Reset();
        Send(follower, now, effects);
    }

    private void Send(Follower follower, Now now, Effects effects)
    {
        context.Retry.Start(effects);
        var previous = follower.Next - 1;
        if (previous < log.TrimmedThrough)
        {
            effects.SendNow(follower.Member.Id, new InstallSnapshot(term, log.TrimmedThrough, log.TrimmedTerm));
            follower.OnOffered(now);
            return;
        }
        EquatableArray<Written> entries = previous < log.Last ? log.From(follower.Next, options.PageBytes) : default;
        var message = new AppendEntries(term, previous, log.TermAt(previous), entries, log.Committed);
        effects.SendNow(follower.Member.Id, message);
        follower.OnSent(message.Last, log.Committed, options.Window, now);
    }

    // LeaderService forgets the progress of nodes that join too slowly, and waits for their next answer.
    private bool IsForgotten(Follower follower) => group.Hears(follower.Member.Id) && !Progress.Knows(follower.Member.Id, follower.Match);

    public void Write(CanonicalWriter writer)
    {
        writer.Number((ulong)followers.Count);
        foreach (var follower in followers.Values)
            follower.Write(writer);
        Progress.Write(writer);
        writer.Number(durableThrough);
    }

    public void Read(ref CanonicalReader reader)
    {
        for (var count = reader.Number(); count > 0; count--)
        {
            var follower = Follower.Read(ref reader, options.Retry);
            followers.Add(follower.Member.Id, follower);
        }
        Progress.Read(ref reader);
        durableThrough = reader.Number();
    }
}
