using Paxos.Actors;

namespace Paxos.AspNetCore.Http;

/// <summary>The part of <see cref="IPaxos"/> that <see cref="DecisionRoute"/> needs.</summary>
internal interface IDecisionCalls
{
    Task<string> DecideAsync(string name, string value, CancellationToken ct);

    Task<string?> ReadDecisionAsync(string name, CancellationToken ct);

    Task<string> WaitForDecisionAsync(string name, CancellationToken ct);
}

internal class PaxosDecisions(Func<IPaxos> paxos) : IDecisionCalls
{
    public Task<string> DecideAsync(string name, string value, CancellationToken ct) => paxos().DecideAsync(name, value, ct);

    public Task<string?> ReadDecisionAsync(string name, CancellationToken ct) => paxos().ReadDecisionAsync(name, ct);

    public Task<string> WaitForDecisionAsync(string name, CancellationToken ct) => paxos().WaitForDecisionAsync(name, ct);
}
