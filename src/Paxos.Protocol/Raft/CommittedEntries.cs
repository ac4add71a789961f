using Paxos.Protocol.Log;

namespace Paxos.Protocol.Raft;

/// <summary>Passes committed entries to the learner of this node, and answers the learners of other nodes.</summary>
internal sealed class CommittedEntries(NodeId self, ServerLog log, Voting voting, LogOptions options)
{
    /// <summary>All slots up to this one are committed.</summary>
    public void Commit(ulong through, Effects effects)
    {
        var before = log.Committed;
        if (through <= before)
            return;
        // A removed server gets no more messages from the leader. After a restart, it must still know that it was removed, because the new
        // members may need the decisions that it remembers.
        if (log.Commit(through))
            effects.Persist(log.Trimmed(voting.Term, voting.Vote));
        TellLearner(before + 1, effects);
    }

    public void On(NodeId from, Fetch fetch, Effects effects)
    {
        if (fetch.From <= log.TrimmedThrough)
            effects.SendNow(from, new Trimmed(log.TrimmedThrough));
        else if (from == self)
            TellLearner(fetch.From, effects);
        else if (fetch.From <= log.Committed)
            effects.SendNow(from, log.CommittedFrom(fetch.From, options.PageBytes));
        // After a restart, the learner may know more than this server. Its answer says so.
        if (from == self && fetch.From > log.Committed + 1)
            effects.SendNow(self, new WhenApplied(0));
    }

    /// <summary>
    /// This node's learner has lost a snapshot, and another node has sent it the entries. They do not change the log, because only a leader
    /// does that.
    /// </summary>
    public void On(Entries fetched, Effects effects)
    {
        if (fetched.First <= log.TrimmedThrough)
            effects.Send(self, fetched);
        TellLearner(Math.Max(fetched.First, log.TrimmedThrough + 1), effects);
        effects.Send(self, new Kept { Last = fetched.Last });
    }

    // An entry can be committed by other servers before it is durable here. Only a configuration must be durable first, because the node
    // acts on it.
    private void TellLearner(ulong from, Effects effects)
    {
        if (from > log.Committed)
            return;
        var told = log.CommittedFrom(from, int.MaxValue);
        if (log.InForce.Slot >= from)
            effects.Send(self, told);
        else
            effects.SendNow(self, told);
    }
}
