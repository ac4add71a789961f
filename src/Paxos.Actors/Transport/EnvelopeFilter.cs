using Akka.Actor.Setup;
using Paxos.Actors.Wire;

namespace Paxos.Actors.Transport;

/// <summary>Lets the test kit lose, delay or duplicate what a node sends with Akka.Remote.</summary>
internal sealed class EnvelopeFilter(Action<NodeEnvelope, Action<NodeEnvelope>> filter) : Setup
{
    /// <param name="send">Hands an envelope to Akka.Remote.</param>
    public void Send(NodeEnvelope envelope, Action<NodeEnvelope> send) => filter(envelope, send);
}
