namespace Paxos.Protocol.SingleDecree;

/// <summary>
/// Learns the chosen value and never forgets it ("Paxos Made Simple", section 2.3). If it missed the message, it asks all nodes. If no node
/// knows the value, a proposer must find out with a read round.
/// </summary>
/// <remarks>
/// This learner of one name runs only in the scenarios and the model checker. In a node, <c>LearnerActor</c> runs a
/// <see cref="StoreLearner"/>, which learns the values of all names.
/// </remarks>
internal sealed class Learner(NodeId self, Configuration configuration, RetryDelays delays)
{
    private Value? chosen;
    private TimeSpan patience = delays.Base;

    /// <summary>Reports the chosen value to the host, now or when this learner knows it.</summary>
    public void Ask(Effects effects)
    {
        if (chosen is { } value)
        {
            effects.Tell(new Effect.Chosen(value));
            return;
        }
        foreach (var node in configuration.Everyone)
        {
            if (node != self)
                effects.Send(node, new Learn());
        }
        effects.StartTimer(Timer.Retry, patience, patience * 1.5);
    }

    public void On(NodeId from, Message message, Effects effects)
    {
        switch (message)
        {
            case Chosen m when chosen is null:
                chosen = m.Value;
                effects.Persist(new ValueChosen(m.Value));
                effects.StopTimer(Timer.Retry);
                effects.Tell(new Effect.Chosen(m.Value));
                break;
            case Learn when chosen is { } value:
                effects.Send(from, new Chosen(value));
                break;
        }
    }

    public void Adopt(Configuration next) => configuration = next;

    public void OnRetry(Effects effects)
    {
        if (chosen is not null)
            return;
        patience = delays.After(patience);
        Ask(effects);
    }

    public void Recover(Event @event)
    {
        if (@event is ValueChosen e)
            chosen = e.Value;
    }

    public void Write(CanonicalWriter writer)
    {
        writer.Value(chosen);
        writer.Duration(patience);
    }

    public void Read(ref CanonicalReader reader)
    {
        chosen = reader.Value();
        patience = reader.Duration();
    }
}
