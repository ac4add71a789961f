using Akka.Hosting;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Paxos.Actors;

namespace Paxos.Hosting;

/// <summary>Fails while the node must restart to get its vote back. A lost quorum is no such case.</summary>
internal sealed class PaxosLivenessCheck : IAkkaHealthCheck
{
    public const string Name = "paxos.live";

    /// <summary>The tag of Akka.Hosting's own liveness check, so that a probe which selects by it gets both.</summary>
    public const string Tag = "liveness";

    public Task<HealthCheckResult> CheckHealthAsync(AkkaHealthCheckContext context, CancellationToken cancellationToken = default) =>
        Task.FromResult(context.ActorSystem.TryGetExtension<PaxosExtension>(out var node) && node.WhyRestartIsNeeded is { } why
            ? HealthCheckResult.Unhealthy(why)
            : HealthCheckResult.Healthy("Paxos needs no restart."));
}
