using Akka.Actor;
using Paxos.Actors.Monitoring;
using Paxos.Actors.Wire;
using Paxos.Protocol;

namespace Paxos.Actors.Transport;

internal sealed class CountingTransport(ITransport transport, NodeId self, Count sent) : ITransport
{
    public void Start(NodeId self, IActorRef endpoint) => transport.Start(self, endpoint);

    public void Reach(NodeId node, string address, bool isItsWord) => transport.Reach(node, address, isItsWord);

    public string? ProblemAt(string address) => transport.ProblemAt(address);

    public void Send(NodeEnvelope envelope)
    {
        if (envelope.To.Id != self)
            sent.Add();
        transport.Send(envelope);
    }

    public void SendTo(string address, NodeEnvelope envelope)
    {
        sent.Add();
        transport.SendTo(address, envelope);
    }
}
