using Akka.Actor;
using Paxos.Actors.Wire;
using Paxos.Protocol;

namespace Paxos.Actors.Transport;

/// <summary>
/// Carries envelopes from node to node. The default is Akka.Remote. A transport may lose, delay and reorder envelopes, but must not change
/// them. It may deliver an envelope twice, unless the message is a <see cref="Protocol.Log.Submit"/>,
/// <see cref="Protocol.Log.ConfirmRead"/>, <see cref="Protocol.Log.Reconfigure"/> or <see cref="Protocol.Log.Refused"/>.
/// </summary>
internal interface ITransport
{
    /// <summary>
    /// Called before the first <see cref="Send"/>, and again if the endpoint restarts. The endpoint gets every envelope that arrives.
    /// </summary>
    void Start(NodeId self, IActorRef endpoint);

    /// <summary>Sets the address of a node, as HOST:PORT. It is often called with the same address again.</summary>
    /// <param name="isItsWord">True if the node itself has given this address. False: the node may be elsewhere.</param>
    void Reach(NodeId node, string address, bool isItsWord);

    /// <summary>Returns why an address could not be reached, such as "Connection refused". Null: no reason is known.</summary>
    string? ProblemAt(string address);

    /// <summary>Sends an envelope without waiting, from any thread. It does not throw if the peer cannot be reached.</summary>
    void Send(NodeEnvelope envelope);

    /// <summary>
    /// Sends a heartbeat to whichever node has this address, even if <see cref="NodeEnvelope.To"/> names another.
    /// <c>paxos.discovery</c> needs this method.
    /// </summary>
    void SendTo(string address, NodeEnvelope envelope);
}
