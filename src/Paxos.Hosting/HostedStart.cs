using Akka.Actor;
using Akka.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Paxos.Actors;
using Paxos.Actors.Platforms;

namespace Paxos.Hosting;

/// <summary>Lets the start of the host wait until Paxos serves calls.</summary>
internal static class HostedStart
{
    /// <remarks>Akka.Hosting does not pass on the token of the host's start, so this method follows the same two signals.</remarks>
    /// <exception cref="TimeoutException">The host's <c>StartupTimeout</c> has passed. The message says what is missing.</exception>
    public static async Task WaitUntilReadyAsync(ActorSystem system)
    {
        var services = DependencyResolver.For(system).Resolver;
        var stopping = services.GetService<IHostApplicationLifetime>()?.ApplicationStopping ?? default;
        var within = services.GetService<IOptions<HostOptions>>()?.Value.StartupTimeout ?? Timeout.InfiniteTimeSpan;
        using var limit = new CancellationTokenSource(within, Platform.Of(system).Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(stopping, limit.Token);
        try
        {
            var paxos = PaxosByRole.CallerIn(system)!;
            await (paxos is PaxosExtension node
                ? node.ReadyWithoutPendingGroupsAsync(either.Token)
                : paxos.ReadyAsync(either.Token)).ConfigureAwait(false);
        }
        catch (OperationCanceledException e)
        {
            // After Ctrl-C, the host stops in order.
            if (!stopping.IsCancellationRequested)
                throw new TimeoutException($"HostOptions.StartupTimeout has passed. {e.Message}", e);
        }
    }
}
