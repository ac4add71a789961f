using Akka.DependencyInjection;
using Akka.Hosting;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Paxos.Actors;
using Paxos.Actors.AppStart;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Platforms;

namespace Paxos.Hosting;

/// <summary>
/// Healthy if the node serves calls. Otherwise the description says what is missing. A node whose leader is being replaced gets a moment
/// before the check fails. On a client, the check is a read. With <c>paxos.cluster-role</c>, it is both, unless the node stands by.
/// </summary>
/// <remarks>It ignores a new state machine while a majority of the voters lacks it, so that a rollout goes on.</remarks>
internal sealed class PaxosReadinessCheck : IAkkaHealthCheck
{
    // An election takes less than this.
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);

    /// <inheritdoc/>
    public async Task<HealthCheckResult> CheckHealthAsync(AkkaHealthCheckContext context, CancellationToken cancellationToken = default)
    {
        var paxos = PaxosByRole.CallerIn(context.ActorSystem);
        if (paxos is null)
            return new HealthCheckResult(context.Registration.FailureStatus, "This app has no Paxos. Call WithPaxos or WithPaxosClient.");
        if (DependencyResolver.For(context.ActorSystem).Resolver.GetService<IAppWait>()?.Missing is { } missing)
            return new HealthCheckResult(context.Registration.FailureStatus, missing);
        var time = (paxos as PaxosExtension)?.Settings.Time ?? Platform.Of(context.ActorSystem).Time;
        using var limit = new CancellationTokenSource(Patience, time);
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, limit.Token);
        try
        {
            var confirmation = await ConfirmAsync(paxos, patience.Token).ConfigureAwait(false);
            // A full voter serves, but a rollout must wait for it.
            return context.ActorSystem.TryGetExtension<PaxosExtension>(out var own) && own.WhyRoomIsNeeded is { } full
                ? new HealthCheckResult(context.Registration.FailureStatus, own.WhyAwaited() ?? full)
                : HealthCheckResult.Healthy(confirmation);
        }
        catch (Exception e) when (e is PaxosException or OperationCanceledException && !cancellationToken.IsCancellationRequested)
        {
            return new HealthCheckResult(context.Registration.FailureStatus, paxos is PaxosExtension node
                ? node.Status.WithoutPendingGroups().Missing ?? e.Message
                : ((PaxosClient)paxos).Calls.Missing ?? $"The cluster does not answer a read. {e.Message}");
        }
    }

    private static async Task<string> ConfirmAsync(IPaxos paxos, CancellationToken ct)
    {
        if (paxos is PaxosExtension node)
        {
            await node.ReadyWithoutPendingGroupsAsync(ct).ConfigureAwait(false);
            return "The node serves calls.";
        }
        await paxos.ReadyAsync(ct).ConfigureAwait(false);
        await paxos.Registers.ReadAsync("paxos.ready", ct: ct).ConfigureAwait(false);
        return "The cluster serves the calls of this node.";
    }
}
