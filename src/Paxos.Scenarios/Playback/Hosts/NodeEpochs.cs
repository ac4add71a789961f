using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;

namespace Paxos.Scenarios.Playback;

/// <summary>
/// Hosts the acceptor and the <see cref="Epochs"/> of a node whose voters change. Both write to one journal, so an answer waits for all
/// earlier writes of both.
/// </summary>
internal sealed class NodeEpochs
{
    private const string Name = "it";

    private readonly Acceptor acceptor;
    private readonly Epochs epochs;
    private readonly Effects effects = new();

    public NodeEpochs(NodeId node, Configuration first, Acceptor acceptor, IReadOnlyList<Event> events)
    {
        this.acceptor = acceptor;
        epochs = new Epochs(new Member(node, default), first, RetryDelays.Default);
        foreach (var @event in events)
            epochs.Recover(@event);
    }

    public void On(NodeId from, Message message, Effects yields)
    {
        if (message is EpochMessage)
            epochs.On(from, message, effects);
        else if (VoteGate.EpochOf(message) is not { } epoch || (epoch == epochs.VotingEpoch && epoch != 0))
            acceptor.On(from, message, effects);
        // A request of another epoch is answered only with a chosen value, which is no vote.
        else
            acceptor.On(from, new Learn(), effects);
        CarryOut(yields);
    }

    public void Move(Configuration next, Effects yields)
    {
        epochs.Move(next, effects);
        CarryOut(yields);
    }

    public void OnRetry(Effects yields)
    {
        epochs.OnRetry(effects);
        CarryOut(yields);
    }

    private void CarryOut(Effects yields)
    {
        foreach (var effect in EpochEffects.Drain(effects, epochs, acceptor, Name))
            Do(effect, yields);
    }

    private static void Do(Effect effect, Effects yields)
    {
        switch (effect)
        {
            case Effect.Persist persist:
                yields.Persist(persist.Event);
                break;
            case Effect.Send send:
                yields.Send(send.To, send.Message);
                break;
            case Effect.StartTimer timer:
                yields.StartTimer(timer.Timer, timer.Min, timer.Max);
                break;
            case Effect.StopTimer timer:
                yields.StopTimer(timer.Timer);
                break;
        }
    }

    public void Write(CanonicalWriter writer) => epochs.Write(writer);
}
