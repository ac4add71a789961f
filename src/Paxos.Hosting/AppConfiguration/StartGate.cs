using System.Reflection;
using Akka.Actor;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Paxos.Actors.AppStart;

namespace Paxos.Hosting.AppConfiguration;

/// <summary>Creates an app's hosted services after the first load. Only the actor system and the web server run before that.</summary>
/// <remarks>
/// A host creates all its services before it awaits any. So it gets this gate, followed by one <see cref="DeferredService"/> for each.
/// </remarks>
internal sealed class StartGate : IHostedLifecycleService
{
    // The program that writes an OpenAPI document at build time. ASP.NET Core documents this name.
    private const string OpenApiGenerator = "GetDocument.Insider";

    private readonly IServiceProvider services;
    private readonly IRequestGate? requests;
    private readonly List<ServiceDescriptor> descriptors;
    private readonly IHostedService?[] created;
    private readonly List<TaskCompletionSource<IHostedService?>> handOvers;
    private CoordinatedShutdown? shutdown;
    private EarlyServer? server;
    private volatile bool hasPassed;

    private StartGate(IServiceProvider services, IServiceCollection registrations, IRequestGate? requests)
    {
        (this.services, this.requests) = (services, requests);
        descriptors = [.. registrations.Where(service => service.ServiceType == typeof(IHostedService) && !service.IsKeyedService)];
        created = new IHostedService?[descriptors.Count];
        handOvers = descriptors.ConvertAll(_ => new TaskCompletionSource<IHostedService?>());
    }

    private IEnumerable<IHostedService> HostedServices => hasPassed
        ? [.. created.OfType<IHostedService>()]
        : [this, .. handOvers.Select(handOver => new DeferredService(handOver.Task))];

    public static void AddTo(IHostApplicationBuilder builder)
    {
        var (registrations, requests) = (builder.Services, EarlyServer.AddGate(builder));
        // The container prefers a registered list to its own, whatever the order of the registrations.
        registrations.AddTransient(services => services.GetRequiredService<StartGate>().HostedServices)
            .AddSingleton(services => new StartGate(services, registrations, requests))
            .AddTransient<ServiceOwner>();
        DeferredValidator.AddTo(registrations);
    }

    public async Task StartingAsync(CancellationToken cancellationToken)
    {
        var (load, options) = (services.GetRequiredService<FirstLoad>(), services.GetRequiredService<OptionsCatalog>());
        var stopping = services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping;
        options.ValidatorsToken = cancellationToken;
        try
        {
            // The build needs only the routes. It has no cluster, and must not run the app's services with defaults.
            if (Assembly.GetEntryAssembly()?.GetName().Name == OpenApiGenerator)
            {
                await ListenAsync(cancellationToken).ConfigureAwait(false);
                return;
            }
            // This starts the node. The app's actors start later, with the hosted service of Akka.Hosting.
            var system = services.GetService<ActorSystem>()
                ?? throw new InvalidOperationException("AddPaxosConfiguration needs an actor system. Call AddAkka.");
            shutdown = CoordinatedShutdown.Get(system);
            await ListenAsync(cancellationToken).ConfigureAwait(false);
            await load.WaitAsync(services, system, CreateServices, cancellationToken).ConfigureAwait(false);
            hasPassed = true;
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            // After Ctrl-C, Run goes on to StopAsync.
        }
        catch (OperationCanceledException e) when (services.GetRequiredService<IOptions<HostOptions>>().Value.StartupTimeout
            != Timeout.InfiniteTimeSpan)
        {
            throw new TimeoutException($"HostOptions.StartupTimeout has passed, or the start was canceled. {load.Missing}", e);
        }
        finally
        {
            options.ValidatorsToken = stopping;
            foreach (var (handOver, service) in handOvers.Zip(created))
                handOver.TrySetResult(hasPassed ? service : null);
        }
    }

    public async Task StopAsync(CancellationToken cancellationToken)
    {
        if (hasPassed || shutdown is null)
            return;
        // The node stops first, because the server would wait for an operator's open watch.
        await shutdown.Run(CoordinatedShutdown.ClrExitReason.Instance).ConfigureAwait(false);
        if (server is not null)
            await server.StopAsync(cancellationToken).ConfigureAwait(false);
    }

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    private Task ListenAsync(CancellationToken ct)
    {
        var index = descriptors.FindIndex(service => requests?.IsServer(service.ImplementationType) == true);
        if (index < 0)
            return Task.CompletedTask;
        created[index] = server = new EarlyServer(Create(index), requests!);
        return server.ListenAsync(ct);
    }

    // After a constructor has thrown, the next call goes on with that service.
    private void CreateServices()
    {
        for (var index = 0; index < created.Length; index++)
            created[index] ??= Create(index);
        if (server is not null)
            requests!.CreateMiddleware();
    }

    private IHostedService Create(int index) => (IHostedService)ServiceOwner.Create(services, descriptors[index]);
}
