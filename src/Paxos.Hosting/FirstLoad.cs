using Akka.Actor;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Paxos.Actors;
using Paxos.Actors.Platforms;

namespace Paxos.Hosting;

/// <summary>Starts an app's sources of registers, and tells what is missing until they are loaded and the options are valid.</summary>
internal sealed partial class FirstLoad : IHealthCheck
{
    private static readonly TimeSpan ReportInterval = TimeSpan.FromSeconds(5);

    private readonly List<RegisterConfiguration> sources = [];
    private volatile TaskCompletionSource changed = new();
    private volatile string? missing = "The app waits for its configuration.";

    /// <summary>Null: the app has started.</summary>
    public string? Missing => missing;

    public static void Add(IHostApplicationBuilder builder, RegisterConfiguration source)
    {
        var services = builder.Services;
        if (services.FirstOrDefault(service => service.ServiceType == typeof(FirstLoad))?.ImplementationInstance is not FirstLoad load)
        {
            services.AddSingleton(load = new FirstLoad()).AddSingleton(new OptionsFailures()).AddOptions()
                .AddSingleton(typeof(IOptions<>), typeof(LoadedOptions<>))
                .AddSingleton(typeof(OptionsFallback<>))
                .AddTransient(typeof(IOptionsFactory<>), typeof(LoadedOptionsFactory<>))
                .Configure<HealthCheckServiceOptions>(all => all.Registrations.Add(new("paxos.configuration", load, null, ["ready"])));
            StartGate.AddTo(builder);
        }
        load.sources.Add(source);
        builder.Configuration.Add(source);
    }

    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) =>
        Task.FromResult(missing is { } why ? HealthCheckResult.Unhealthy(why) : HealthCheckResult.Healthy("The configuration is loaded."));

    /// <param name="createServices">Runs once the options are valid, and again after a change if it has read invalid options.</param>
    public async Task WaitAsync(IServiceProvider services, ActorSystem system, Action createServices, CancellationToken ct)
    {
        var paxos = PaxosHostingExtensions.RealPaxos(services);
        var (time, log) = (Platform.Of(system).Time, services.GetRequiredService<ILogger<RegisterConfiguration>>());
        var lifetime = services.GetRequiredService<IHostApplicationLifetime>();
        var following = Follow(paxos, system, time, log);
        LogMissing(log, LogLevel.Information, missing = Awaited(sources));
        for (var isOverdue = false; ;)
        {
            var change = (changed = new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
            var why = sources.FindAll(source => !source.IsLoaded) is [var first, ..] unloaded
                ? $"{Awaited(unloaded)} {(isOverdue ? first.Failure ?? WhyUnavailable(paxos) : null)}".TrimEnd()
                : await WhyInvalidAsync(services, createServices, ct).ConfigureAwait(false);
            if (why is null)
                break;
            if (why != missing)
                LogMissing(log, isOverdue || sources.TrueForAll(source => source.IsLoaded) ? LogLevel.Warning : LogLevel.Information, why);
            missing = why;
            Task either = Task.WhenAny(change, following);
            await either.WaitAsync(ReportInterval, time, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            // Akka.NET gets Ctrl-C before the host does.
            if (following.IsCanceled)
                lifetime.StopApplication();
            ct.ThrowIfCancellationRequested();
            if (following.IsCompleted)
                await following.ConfigureAwait(false);
            isOverdue |= !change.IsCompleted;
        }
        missing = "The app starts its services.";
        lifetime.ApplicationStarted.Register(() => missing = null);
        LogLoaded(log);
    }

    private static async Task<string?> WhyInvalidAsync(IServiceProvider services, Action createServices, CancellationToken ct)
    {
        var failures = services.GetRequiredService<OptionsFailures>();
        try
        {
            await DeferredValidator.ValidateAsync(services, ct).ConfigureAwait(false);
            createServices();
            return null;
        }
        // If the app exited, its node could be missing from the quorum that must accept the correction.
        catch (Exception e) when (failures.HasCaused(e))
        {
            return $"The app waits for valid options. {e.Message}";
        }
    }

    [LoggerMessage("{Missing}")]
    private static partial void LogMissing(ILogger log, LogLevel level, string missing);

    [LoggerMessage(LogLevel.Information, "The configuration is loaded from the registers.")]
    private static partial void LogLoaded(ILogger log);

    private static string Awaited(List<RegisterConfiguration> sources) =>
        $"The app waits for its configuration from the registers {string.Join(", ", sources.Select(source => $"'{source.Prefix}'"))}.";

    private static string? WhyUnavailable(IPaxos paxos) =>
        paxos is PaxosExtension node ? node.Status.WithoutPendingGroups().Missing : ((PaxosClient)paxos).Calls.Missing;

    // The task is canceled when the actor system has ended, and fails if a prefix cannot be watched.
    private Task Follow(IPaxos paxos, ActorSystem system, TimeProvider time, ILogger log)
    {
        var ended = new CancellationTokenSource();
        system.RegisterOnTermination(ended.Cancel);
        return Task.WhenAny(sources.ConvertAll(source =>
            source.FollowAsync(paxos.Registers, sources, time, log, () => changed.TrySetResult(), ended.Token))).Unwrap();
    }
}
