using Akka.Hosting;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Paxos.Actors;
using Paxos.Actors.Exceptions;

namespace Paxos.Hosting;

/// <summary>
/// Healthy if the node serves calls. Otherwise the description says what is missing. A node whose leader is being replaced gets a moment
/// before the check fails.
/// </summary>
public sealed class PaxosReadinessCheck : IAkkaHealthCheck
{
    // An election takes less than this.
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);

    /// <inheritdoc/>
    public async Task<HealthCheckResult> CheckHealthAsync(AkkaHealthCheckContext context, CancellationToken cancellationToken = default)
    {
        if (!context.ActorSystem.TryGetExtension<PaxosExtension>(out var paxos))
            return new HealthCheckResult(context.Registration.FailureStatus, "This actor system is not a node. Call WithPaxos.");
        using var limit = new CancellationTokenSource(Patience, paxos.Settings.Time);
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, limit.Token);
        try
        {
            await paxos.ReadyAsync(patience.Token).ConfigureAwait(false);
            return HealthCheckResult.Healthy("The node serves calls.");
        }
        catch (Exception e) when (e is NotAppliedException or OperationCanceledException && !cancellationToken.IsCancellationRequested)
        {
            return new HealthCheckResult(context.Registration.FailureStatus, paxos.Status.Missing ?? e.Message);
        }
    }
}
