using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Paxos.Coordination;

namespace Paxos.Hosting;

/// <summary>Starts the candidates of a host after all hosted services, and stops them before any.</summary>
/// <remarks>So the node and the app's other services outlast each term, whatever the order of their registration.</remarks>
internal sealed class LeaderCandidates(IEnumerable<LeaderJob> jobs, IServiceProvider services) : IHostedLifecycleService, IDisposable
{
    private readonly List<LeaderCandidate> candidates = [.. jobs.Select(job => new LeaderCandidate(job, services))];

    public static IServiceCollection Add<T>(IServiceCollection services, string election, LockOptions options, string? value)
        where T : class, ILeaderService
    {
        ArgumentNullException.ThrowIfNull(election);
        var job = new LeaderJob(election, typeof(T), options, value);
        var earlier = services
            .Where(service => service.ServiceType == typeof(LeaderJob))
            .Select(service => (LeaderJob)service.ImplementationInstance!)
            .FirstOrDefault(other => other.Election == election);
        if (earlier is null)
        {
            services.AddSingleton(job);
        }
        else if (earlier.Service != typeof(T))
        {
            throw new ArgumentException(
                $"{earlier.Service.Name} already has the election '{election}'. Give {typeof(T).Name} another one.", nameof(election));
        }
        else if (earlier != job)
        {
            throw new ArgumentException($"An earlier call has given the election '{election}' another timeout or value.", nameof(election));
        }
        services.TryAddScoped<T>();
        return services.AddHostedService<LeaderCandidates>();
    }

    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken)
    {
        candidates.ForEach(candidate => candidate.Start());
        return Task.CompletedTask;
    }

    public Task StoppingAsync(CancellationToken cancellationToken) =>
        Task.WhenAll(candidates.Select(candidate => candidate.StopAsync(cancellationToken)));

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    // A host may be disposed without a stop.
    public void Dispose() => candidates.ForEach(candidate => candidate.Cancel());
}
