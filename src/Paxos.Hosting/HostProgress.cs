using System.Reflection;
using Akka.Hosting;
using Microsoft.Extensions.Hosting;
using Paxos.Hosting.AppConfiguration;

namespace Paxos.Hosting;

/// <summary>Tells how far a host has come with its stop, and lets it go on to the next services while the actor system runs.</summary>
/// <remarks>
/// A host stops its services in the reverse order of their registration, and that order stays. It has no event for a single service, and
/// <c>WithPaxos</c> runs too late to decorate one. So this class wraps the services in the host's private list. OrderlyStopSpec fails if a
/// version of .NET has no such list.
/// </remarks>
internal sealed class HostProgress
{
    private readonly TaskCompletionSource begun = NewSignal();
    private readonly TaskCompletionSource overdue = NewSignal();
    private readonly TaskCompletionSource actorsStopped = NewSignal();
    private readonly TaskCompletionSource akkaStopping = NewSignal();
    private readonly Task laterStopped;
    private Task akkaStopped = Task.CompletedTask;

    private HostProgress(List<Step> earlier, List<Step> later) =>
        (EarlierServicesStopped, laterStopped) = (StopOf(earlier), StopOf(later));

    public Task Begun => begun.Task;

    /// <summary>Completes when the services that were added after <c>AddAkka</c> have stopped, or the host has given up.</summary>
    public Task LaterServicesStopped => Task.WhenAny(akkaStopping.Task, overdue.Task);

    /// <summary>The same for the services before <c>AddAkka</c>, which the host stops after <see cref="OnActorsStopped"/>.</summary>
    public Task EarlierServicesStopped { get; }

    /// <summary>Must be called while the host starts. Returns null if it is not the generic host of .NET.</summary>
    public static HostProgress? Observe(IHost? host)
    {
        if (FieldOf<IHostedService>(host, "_hostedServices") is not { } list
            || FieldOf<IHostedLifecycleService>(host, "_hostedLifecycleServices") is not { } lifecycles)
        {
            return null;
        }
        List<IHostedService> services = [.. (IEnumerable<IHostedService>?)list.GetValue(host) ?? []];
        var akka = services.FindIndex(service => service is AkkaHostedService or DeferredService { Service: AkkaHostedService });
        if (akka < 0)
            return null;
        var steps = services.ConvertAll(service => new Step(service.StopAsync));
        var progress = new HostProgress(steps[..akka], steps[(akka + 1)..]);
        steps[akka] = new Step(ct => progress.StopActorsAsync(services[akka], ct));
        list.SetValue(host, steps.Prepend(new Step(_ => progress.FinishAsync(steps[akka]))));
        lifecycles.SetValue(host, ((IEnumerable<IHostedLifecycleService>?)lifecycles.GetValue(host) ?? []).Append(new FirstStep(progress)));
        return progress;
    }

    public void OnActorsStopped() => actorsStopped.TrySetResult();

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);

#pragma warning disable RS0030 // No public API shows when the host has stopped its hosted services.
    private static FieldInfo? FieldOf<T>(IHost? host, string name) =>
        host?.GetType().GetField(name, BindingFlags.Instance | BindingFlags.NonPublic) is { } field
        && field.FieldType == typeof(IEnumerable<T>) ? field : null;
#pragma warning restore RS0030

    private Task<Task> StopOf(List<Step> steps) => Task.WhenAny(Task.WhenAll(steps.Select(step => step.Stopped)), overdue.Task);

    private async Task StopActorsAsync(IHostedService akka, CancellationToken ct)
    {
        // With ServicesStopConcurrently, the host does not wait for them.
        await laterStopped.ConfigureAwait(false);
        akkaStopped = akka.StopAsync(ct);
        akkaStopping.TrySetResult();
        await Task.WhenAny(akkaStopped, actorsStopped.Task).ConfigureAwait(false);
    }

    private async Task FinishAsync(Step actors)
    {
        await actors.Stopped.ConfigureAwait(false);
        await akkaStopped.ConfigureAwait(false);
    }

    private sealed class Step(Func<CancellationToken, Task> stop) : IHostedService
    {
        private readonly TaskCompletionSource stopped = NewSignal();

        public Task Stopped => stopped.Task;

        // The host starts the services of its original list.
        public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public async Task StopAsync(CancellationToken cancellationToken)
        {
            try
            {
                await stop(cancellationToken).ConfigureAwait(false);
            }
            finally
            {
                stopped.TrySetResult();
            }
        }
    }

    private sealed class FirstStep(HostProgress progress) : IHostedLifecycleService
    {
        public Task StoppingAsync(CancellationToken cancellationToken)
        {
            progress.begun.TrySetResult();
            cancellationToken.Register(() => progress.overdue.TrySetResult());
            return Task.CompletedTask;
        }

        public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
