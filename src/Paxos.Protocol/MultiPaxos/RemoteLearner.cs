using Paxos.Protocol.Log;

namespace Paxos.Protocol.MultiPaxos;

/// <summary>The learner of a node without an acceptor. The leader tells it what is chosen, and other nodes send the entries.</summary>
internal sealed class RemoteLearner(NodeId self, Configuration configuration, ILogConsumer consumer, LogOptions options)
    : Learner(self, configuration, consumer, options, keepsLog: false)
{
    public override void On(NodeId from, Message message, Now now, Effects effects)
    {
        if (message is not Chosen chosen)
        {
            base.On(from, message, now, effects);
            return;
        }
        Now = now;
        if (chosen.WantsLearned)
            effects.SendNow(from, new Learned(AppliedThrough, IsInMemory: true));
        if (chosen.IsToVote)
            effects.Tell(new AcceptorWanted());
        // There is no acceptor that would tell this node's proposer who leads.
        effects.SendNow(Self, new Observed(chosen.Ballot, IsLeading: true));
        OnChosen(chosen.Through, from, effects);
    }
}
