using System.Runtime.ExceptionServices;
using Akka.Actor;
using Akka.Configuration;
using Akka.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Paxos.Actors.AppStart;
using Paxos.Actors.Transport;
using Paxos.TestKit.Runtime;

namespace Paxos.TestKit.Hosting;

/// <summary>Runs the generic host of .NET in a simulated process. After a crash, no service is stopped or disposed.</summary>
/// <param name="onConfigured">Gets the app's own setup of Akka.NET, before the kit adapts it.</param>
internal sealed class VirtualHost(Action<IHostApplicationBuilder> configure, Action<AkkaConfigurationBuilder>? onConfigured = null)
    : IVirtualApp, IHostLifetime
{
    private static readonly TimeSpan ExitAfterOutage = TimeSpan.FromSeconds(5);

    private readonly TaskCompletionSource stopping = new();
    private readonly TaskCompletionSource stopped = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private IHost host = null!;
    private bool isStopWanted;

    public IServiceProvider Services => host.Services;

    public bool HasStarted { get; private set; }

    public bool NeedsWrite => !HasStarted && Services.GetService<IAppWait>()?.NeedsWrite == true;

    public ActorSystem Start(VirtualSystem owner, Config settings, ITransport transport)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration.AddInMemoryCollection(
            [owner.Disk is null ? new("Paxos:System", settings.GetString("paxos.client.system")) : new("Paxos:Node", owner.Name)]);
        configure(builder);
        CopyingLoggerFactory.AddTo(builder.Services, new VirtualHostLog(owner.Process));
        CacheClock.AddTo(builder.Services);
        builder.Services.AddSingleton<IHostLifetime>(this).AddSingleton(owner.Process.AppClock);
        var create = builder.Services.LastOrDefault(it => it.ServiceType == typeof(AkkaConfigurationBuilder))?.ImplementationFactory
            ?? throw new InvalidOperationException("The app has no actor system. Call AddAkka where it registers its services.");
        builder.Services.AddSingleton(services =>
        {
            var akka = (AkkaConfigurationBuilder)create(services);
            onConfigured?.Invoke(akka);
            return AppSettings.Adapt(akka, owner, settings, transport);
        });
        host = builder.Build();
        var system = Services.GetRequiredService<ActorSystem>();
        _ = owner.Process.RunAppAsync(() => RunAsync(owner));
        return system;
    }

    public Task StopAsync()
    {
        isStopWanted = true;
        stopping.TrySetResult();
        return stopped.Task;
    }

    Task IHostLifetime.WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    Task IHostLifetime.StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    private async Task RunAsync(VirtualSystem owner)
    {
        var lifetime = Services.GetRequiredService<IHostApplicationLifetime>();
        lifetime.ApplicationStopping.Register(() => stopping.TrySetResult());
        try
        {
            var starting = host.StartAsync();
            if (await Task.WhenAny(starting, stopping.Task) == starting)
            {
                await starting;
                HasStarted = true;
            }
            await stopping.Task;
            if (!isStopWanted && !WasRemoved())
                ExceptionDispatchInfo.Throw(FailureOfService() ?? new InvalidOperationException("It has stopped its host or its system."));
            await host.StopAsync();
            await ((IAsyncDisposable)host).DisposeAsync();
        }
        // The services of a removed node may lose their actor system while they start or stop.
        catch (Exception) when (WasRemoved())
        {
        }
        // An app may leave such a failure to its service manager.
        catch (Exception e) when (owner.Process.Loop.Now - owner.Process.StoreFailedAt < ExitAfterOutage)
        {
            owner.Exit!($"its store has failed. {e.GetType().Name}: {e.Message}");
        }
        catch (Exception e)
        {
            owner.Process.Loop.Fail(new SpecFailedException($"The app on {owner.Name} has exited. {e.GetType().Name}: {e.Message}", e));
        }
        stopped.SetResult();
        if (WasRemoved())
            owner.Exit!("Akka.Cluster has removed it");

        bool WasRemoved() => owner.Network.Remoting?.WasRemoved(owner.System) == true;
    }

    private Exception? FailureOfService() => Services.GetServices<IHostedService>()
        .Select(service => (service as BackgroundService)?.ExecuteTask)
        .Select(task => task?.IsCanceled == true ? new TaskCanceledException(task) : task?.Exception?.InnerException)
        .FirstOrDefault(failure => failure is not null);
}
