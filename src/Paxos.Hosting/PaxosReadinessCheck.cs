using Akka.Hosting;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Paxos.Actors;
using Paxos.Actors.Exceptions;

namespace Paxos.Hosting;

/// <summary>
/// Healthy if the node serves calls. Otherwise the description says what is missing. A node whose leader is being replaced gets a moment
/// before the check fails. With <c>paxos.cluster-role</c>, the check is a read, because all nodes call the cluster as clients.
/// </summary>
/// <remarks>It ignores a new state machine while a majority of the voters lacks it, so that a rollout goes on.</remarks>
public sealed class PaxosReadinessCheck : IAkkaHealthCheck
{
    // An election takes less than this.
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);

    /// <inheritdoc/>
    public async Task<HealthCheckResult> CheckHealthAsync(AkkaHealthCheckContext context, CancellationToken cancellationToken = default)
    {
        if (context.ActorSystem.TryGetExtension<PaxosByRole>(out var byRole))
            return await ReadAsync(byRole, context.Registration.FailureStatus, cancellationToken).ConfigureAwait(false);
        if (!context.ActorSystem.TryGetExtension<PaxosExtension>(out var paxos))
            return new HealthCheckResult(context.Registration.FailureStatus, "This actor system is not a node. Call WithPaxos.");
        using var limit = new CancellationTokenSource(Patience, paxos.Settings.Time);
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, limit.Token);
        try
        {
            await paxos.ReadyWithoutPendingGroupsAsync(patience.Token).ConfigureAwait(false);
            return HealthCheckResult.Healthy("The node serves calls.");
        }
        catch (Exception e) when (e is NotAppliedException or OperationCanceledException && !cancellationToken.IsCancellationRequested)
        {
            return new HealthCheckResult(context.Registration.FailureStatus, paxos.Status.WithoutPendingGroups().Missing ?? e.Message);
        }
    }

    private static async Task<HealthCheckResult> ReadAsync(PaxosByRole paxos, HealthStatus failure, CancellationToken ct)
    {
        try
        {
            await paxos.Client.Registers.ReadAsync("paxos.ready", ct: ct).WaitAsync(Patience, paxos.Client.Calls.Sessions.Platform.Time, ct).ConfigureAwait(false);
            return HealthCheckResult.Healthy("The cluster serves the calls of this node.");
        }
        catch (Exception e) when (e is PaxosException or TimeoutException)
        {
            return new HealthCheckResult(failure, paxos.Node?.Status.Missing ?? $"The cluster does not answer a read. {e.Message}");
        }
    }
}
