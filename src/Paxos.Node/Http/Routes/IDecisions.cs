using Paxos.Actors;
using Paxos.Actors.Monitoring;

namespace Paxos.Node.Http;

/// <summary>The part of <see cref="PaxosExtension"/> that the HTTP server needs.</summary>
internal interface IDecisions : IDecisionCalls
{
    NodeStatus Status { get; }
}

internal sealed class NodeDecisions(PaxosExtension paxos) : PaxosDecisions(() => paxos), IDecisions
{
    public NodeStatus Status => paxos.Status;
}
