using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Paxos.Actors.AppStart;

namespace Paxos.Hosting.AppConfiguration;

/// <summary>Runs an app's web server behind a gate, which opens when the host would have started the server.</summary>
internal sealed class EarlyServer(IHostedService server, IRequestGate gate) : IHostedService
{
    /// <summary>Adds the gate to a web app. Returns null for any other app, which may lack ASP.NET Core.</summary>
    public static IRequestGate? AddGate(IHostApplicationBuilder builder)
    {
        // If this misses a web app, its server starts after the first load, like any hosted service.
        if (builder.GetType().Assembly.GetName().Name != "Microsoft.AspNetCore")
            return null;
        var gate = (IRequestGate)Activator.CreateInstance(Type.GetType(IRequestGate.Implementation) ?? throw new InvalidOperationException(
            "In a web app, AddPaxosConfiguration needs the package Paxos.AspNetCore, which answers requests until the first load."))!;
        builder.Services.Insert(0, ServiceDescriptor.Singleton(gate.ServiceType, gate));
        builder.Services.AddSingleton(gate.LaterServiceType, gate);
        return gate;
    }

    public Task ListenAsync(CancellationToken ct) => server.StartAsync(ct);

    public Task StartAsync(CancellationToken cancellationToken)
    {
        gate.Open();
        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken) => server.StopAsync(cancellationToken);
}
