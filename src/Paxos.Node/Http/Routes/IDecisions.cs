using Paxos.Actors;
using Paxos.Actors.Monitoring;

namespace Paxos.Node.Http;

/// <summary>The part of <see cref="PaxosExtension"/> that the HTTP server needs.</summary>
internal interface IDecisions
{
    NodeStatus Status { get; }

    Task<string> DecideAsync(string name, string value, CancellationToken ct);

    Task<string?> ReadDecisionAsync(string name, CancellationToken ct);

    Task<string> WaitForDecisionAsync(string name, CancellationToken ct);
}

internal sealed class NodeDecisions(PaxosExtension paxos) : IDecisions
{
    public NodeStatus Status => paxos.Status;

    public Task<string> DecideAsync(string name, string value, CancellationToken ct) => paxos.DecideAsync(name, value, ct);

    public Task<string?> ReadDecisionAsync(string name, CancellationToken ct) => paxos.ReadDecisionAsync(name, ct);

    public Task<string> WaitForDecisionAsync(string name, CancellationToken ct) => paxos.WaitForDecisionAsync(name, ct);
}
