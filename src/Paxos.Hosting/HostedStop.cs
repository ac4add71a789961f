using System.Runtime.InteropServices;
using Akka.Actor;
using Akka.DependencyInjection;
using Akka.Event;
using Microsoft.Extensions.Hosting;
using Paxos.Actors;
using Paxos.Actors.Platforms;

namespace Paxos.Hosting;

/// <summary>Makes the coordinated shutdown wait for the app's hosted services, whether Akka.NET or the host begins the stop.</summary>
internal sealed class HostedStop : IExtension
{
    // A host that was only started, and not run, does not react to StopApplication.
    private static readonly TimeSpan HostReactsWithin = TimeSpan.FromSeconds(2);

    // If the app's own code has begun the shutdown, a hosted service may be waiting for its end.
    private static readonly TimeSpan MaxWaitWithoutSignal = TimeSpan.FromSeconds(5);

    // The host's own timeout begins only after the callbacks of ApplicationStopping.
    private static readonly TimeSpan MaxWaitForCallbacks = TimeSpan.FromSeconds(20);

    private readonly ActorSystem system;
    private volatile bool isSignalled;

    private HostedStop(ActorSystem system)
    {
        this.system = system;
        var services = DependencyResolver.For(system).Resolver;
        if (services.GetService<IHostApplicationLifetime>() is not { } lifetime
            || HostProgress.Observe(services.GetService<IHost>()) is not { } host)
        {
            system.Log.Info(
                "Paxos does not wait for the hosted services when it stops, because it cannot find their list. Either this app has no "
                + "generic host, or this version of .NET keeps the list elsewhere.");
            return;
        }
        var stop = OrderlyStop.Of(system);
        stop.Add(OrderlyStop.LaterServices, "the hosted services to stop", () => StopLaterServicesAsync(host, lifetime));
        stop.Add(OrderlyStop.EarlierServices, "the hosted services to stop", () =>
        {
            host.OnActorsStopped();
            return host.LaterServicesStopped.IsCompleted ? host.EarlierServicesStopped : Task.CompletedTask;
        });
        if (system.Settings.Config.GetBoolean("akka.coordinated-shutdown.run-by-clr-shutdown-hook"))
            NoteSignals();
    }

    public static void Install(ActorSystem system) => system.WithExtension<HostedStop, Provider>();

    // Akka's handler blocks until the shutdown has ended. These run before it, because they are registered after it.
    private void NoteSignals()
    {
        foreach (var signal in (PosixSignal[])[PosixSignal.SIGTERM, PosixSignal.SIGINT])
        {
            var registration = PosixSignalRegistration.Create(signal, _ => isSignalled = true);
            system.WhenTerminated.ContinueWith(_ => registration.Dispose(), TaskScheduler.Default);
        }
    }

    private async Task StopLaterServicesAsync(HostProgress host, IHostApplicationLifetime lifetime)
    {
        var time = Platform.Of(system).Time;
        var waiting = StopAsync();
        await waiting.WaitAsync(isSignalled ? Timeout.InfiniteTimeSpan : MaxWaitWithoutSignal, time)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!waiting.IsCompleted)
            system.Log.Warning("The actor system ends before the hosted services have stopped. To avoid that, call StopApplication.");

        async Task StopAsync()
        {
            await Task.Run(lifetime.StopApplication).WaitAsync(MaxWaitForCallbacks, time)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await host.Begun.WaitAsync(HostReactsWithin, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (host.Begun.IsCompleted)
                await host.LaterServicesStopped.ConfigureAwait(false);
        }
    }

    private sealed class Provider : ExtensionIdProvider<HostedStop>
    {
        public override HostedStop CreateExtension(ExtendedActorSystem system) => new(system);
    }
}
