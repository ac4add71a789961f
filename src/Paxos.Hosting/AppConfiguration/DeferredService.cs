using Microsoft.Extensions.Hosting;

namespace Paxos.Hosting.AppConfiguration;

/// <summary>Takes the place of a hosted service in the host's list. It does nothing if the host stops before the service exists.</summary>
/// <param name="created">Completes with the service, or with null if it will never exist.</param>
/// <remarks>The host observes the task of a <see cref="BackgroundService"/> only.</remarks>
internal sealed class DeferredService(Task<IHostedService?> created) : BackgroundService, IHostedLifecycleService
{
    public IHostedService? Service => created.IsCompleted ? created.Result : null;

    public override Task? ExecuteTask => (Service as BackgroundService)?.ExecuteTask;

    private IHostedLifecycleService? Lifecycle => Service as IHostedLifecycleService;

    public async Task StartingAsync(CancellationToken cancellationToken)
    {
        // With ServicesStartConcurrently, the host does not wait for the gate.
        if (await created.ConfigureAwait(false) is IHostedLifecycleService service)
            await service.StartingAsync(cancellationToken).ConfigureAwait(false);
    }

    public override Task StartAsync(CancellationToken cancellationToken) => Service?.StartAsync(cancellationToken) ?? Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Lifecycle?.StartedAsync(cancellationToken) ?? Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken) => Lifecycle?.StoppingAsync(cancellationToken) ?? Task.CompletedTask;

    public override Task StopAsync(CancellationToken cancellationToken) => Service?.StopAsync(cancellationToken) ?? Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Lifecycle?.StoppedAsync(cancellationToken) ?? Task.CompletedTask;

    protected override Task ExecuteAsync(CancellationToken stoppingToken) => ExecuteTask ?? Task.CompletedTask;
}
