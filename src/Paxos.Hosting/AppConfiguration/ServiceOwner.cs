using Microsoft.Extensions.DependencyInjection;

namespace Paxos.Hosting.AppConfiguration;

/// <summary>Lets the container dispose a service that it has not created. It must be registered as a transient service.</summary>
internal sealed class ServiceOwner : IDisposable, IAsyncDisposable
{
    private object? service;

    /// <summary>Creates a service as the container would.</summary>
    public static object Create(IServiceProvider services, ServiceDescriptor descriptor)
    {
        if (descriptor.ImplementationInstance is { } instance)
            return instance;
        var service = descriptor.ImplementationFactory is { } factory
            ? factory(services)
            : ActivatorUtilities.CreateInstance(services, descriptor.ImplementationType!);
        // The owner is created after the service's dependencies, so the container disposes it before them.
        return services.GetRequiredService<ServiceOwner>().service = service;
    }

    public void Dispose() => (service as IDisposable)?.Dispose();

    public ValueTask DisposeAsync()
    {
        if (service is IAsyncDisposable disposable)
            return disposable.DisposeAsync();
        Dispose();
        return default;
    }
}
