using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;
using Paxos.Scenarios.Invariants;
using Timer = Paxos.Protocol.Timer;

namespace Paxos.Verification.Simulation;

/// <summary>Gives messages to the acceptor of all names, and adds the name to its answers.</summary>
internal sealed class OfOpenInstances(OpenInstances instances, Marks marks) : IRunning
{
    public void Recover(Event @event) => instances.Recover(@event);

    public void On(NodeId from, Message message, Now now, Effects effects)
    {
        var (name, inner) = (OfInstance)message;
        var step = new Effects();
        instances.On(from, name, inner, step);
        foreach (var effect in step)
        {
            marks.Hit(effect is Effect.Send { Message: Chosen } && !instances.IsOpen(name), StoreMarks.Answered);
            if (effect is Effect.Send send)
                effects.Send(send.To, new OfInstance(name, (DecisionMessage)send.Message));
            else
                effects.Persist(((Effect.Persist)effect).Event);
        }
    }

    public void OnTimer(Timer timer, Now now, Effects effects) => throw new NotSupportedException("An acceptor has no timers.");
}

/// <summary>Gives messages to the learner of all names, and checks each cursor that advances against the store of its source.</summary>
internal sealed class OfStoreLearner(StoreLearner learner, MemoryChosenStore store, LogSimulation world) : IRunning
{
    public void Recover(Event @event) => learner.Recover(@event);

    public void On(NodeId from, Message message, Now now, Effects effects)
    {
        var before = store.State;
        if (message is StoreHeartbeat heartbeat)
            learner.Hear(heartbeat.Voter, heartbeat.Marked, effects);
        else
            learner.On(from, message, effects);
        if (message is not Rows page)
            return;
        world.Marks.Hit(store.State.Head > before.Head, StoreMarks.Replicated);
        world.Marks.Hit(store.State.Retired != before.Retired, StoreMarks.RangeCopied);
        world.Marks.Hit(page.HasMoreRanges, StoreMarks.RangesInParts);
        foreach (var (source, position) in store.State.Cursors.Except(before.Cursors))
        {
            world.Marks.Hit(source != page.Source || position > page.End, StoreMarks.Inferred);
            var origin = world.Nodes.Find(node => node.Self == source)!;
            if (!origin.IsOldCopy && !store.Contents.Covers(origin.Decisions!.Store.Contents, position))
                world.Invariants.Break(LogInvariant.Prefix, $"after {page}, a store lacks one of the first {position} rows of {source.Id}");
        }
    }

    public void OnTimer(Timer timer, Now now, Effects effects) => throw new NotSupportedException("The learner has no timers.");
}
