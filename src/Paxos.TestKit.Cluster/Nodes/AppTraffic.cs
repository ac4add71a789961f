using Akka.Actor;
using Akka.Event;
using Akka.Remote;
using Paxos.TestKit.Clusters;
using Paxos.TestKit.Network;
using Paxos.TestKit.Runtime;

namespace Paxos.TestKit.AkkaCluster.Nodes;

/// <summary>Passes the messages between actors through the spec's faults, before Akka.Remote gets them.</summary>
internal sealed class AppTraffic(SpecRun run, Wires wires, RecentEvents events)
{
    private readonly Dictionary<string, string> lastPeers = [];
    private bool hasPassedFaults;

    /// <returns>False: Akka.Remote must send the message.</returns>
    public bool TrySend(ActorSystem system, RemoteActorRef receiver, object message, IActorRef? sender)
    {
        if (hasPassedFaults)
            return false;
        var (owner, peer) = (RealRemoting.Of(system).Owner, receiver.Path.Address.Host!);
        // A paused process may be waiting for the fault that its last message has begun.
        if (AppMessages.In(message) is { } content && owner.Process is { IsDead: false, IsPaused: false }
            && wires.AreConnected(owner.Name, peer))
        {
            lastPeers[owner.Name] = peer;
            run.Offer(new AppEvent(owner.Name, Moment.MessageSent, content.GetType().Name));
        }
        owner.Network.Route(owner, new ActorMessage(owner.Name, peer, message, () =>
        {
            hasPassedFaults = true;
            receiver.Tell(message, sender);
            hasPassedFaults = false;
        }));
        return true;
    }

    /// <summary>Akka.Remote drops messages for a while after a connection has failed.</summary>
    public void OnDeadLetter(string process, DeadLetter letter)
    {
        if (letter.Recipient is RemoteActorRef receiver && AppMessages.In(letter.Message) is { } content)
            events.OnMessage(process, receiver.Path.Address.Host!, content, isLost: true);
    }

    /// <inheritdoc cref="IAppRemoting.BreakConnection"/>
    public Action BreakConnection(string process) => lastPeers.TryGetValue(process, out var peer)
        ? wires.Break(process, peer) + (() => events.Note(process, $"has its connection to {peer} reset"))
        : () => { };
}
