using Akka.Actor;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Paxos.Actors;
using Paxos.Actors.AppStart;
using Paxos.Actors.Monitoring;
using Paxos.Actors.Platforms;
using Paxos.Actors.Settings;

namespace Paxos.Hosting.AppConfiguration;

/// <summary>Starts an app's sources of registers, and tells what is missing until they are loaded and the options are valid.</summary>
internal sealed partial class FirstLoad(IServiceCollection registrations) : IHealthCheck, IAppWait
{
    private static readonly TimeSpan ReportInterval = TimeSpan.FromSeconds(5);

    private readonly ConfigurationFeed feed = new();
    private volatile TaskCompletionSource changed = new();
    private volatile string? missing = "The app waits for its configuration.";

    public string? Missing => missing;

    public bool NeedsWrite { get; private set; }

    public static void Add(IHostApplicationBuilder builder, string prefix, string? section)
    {
        var services = builder.Services;
        var known = services.FirstOrDefault(service => service.ServiceType == typeof(FirstLoad))?.ImplementationInstance as FirstLoad;
        var load = known ?? new FirstLoad(services);
        var source = new RegisterConfiguration(load.feed, prefix, section);
        if (known is null)
        {
            services.AddSingleton(load).AddSingleton<IAppWait>(load).AddSingleton(load.feed).AddSingleton<OptionsCatalog>().AddOptions()
                .AddSingleton(typeof(IOptions<>), typeof(LoadedOptions<>))
                .AddTransient(typeof(IOptionsFactory<>), typeof(LoadedOptionsFactory<>))
                .Configure<HealthCheckServiceOptions>(all => all.Registrations.Add(new("paxos.configuration", load, null, ["ready"])));
            StartGate.AddTo(builder);
        }
        load.feed.Add(source);
        builder.Configuration.Add(source);
    }

    // A bad register is bad in all copies of the app, so it must not make those that run unready.
    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) =>
        Task.FromResult(missing is { } why ? HealthCheckResult.Unhealthy(why)
            : feed.Problems.List(ProblemKind.Bad) is [_, ..] bad ? HealthCheckResult.Degraded(string.Join(' ', bad))
            : HealthCheckResult.Healthy("The configuration is loaded."));

    /// <param name="createServices">Runs once the options are valid, and again after a change if it has read invalid options.</param>
    public async Task WaitAsync(IServiceProvider services, ActorSystem system, Action createServices, CancellationToken ct)
    {
        var (paxos, options) = (AppCalls.Of(services), services.GetRequiredService<OptionsCatalog>());
        var (time, log) = (Platform.Of(system).Time, feed.Problems.Log = services.GetRequiredService<ILogger<RegisterConfiguration>>());
        var lifetime = services.GetRequiredService<IHostApplicationLifetime>();
        LogMissing(log, LogLevel.Information, missing = feed.Missing!);
        var following = Follow(paxos, system, options, time);
        for (var isOverdue = false; ;)
        {
            var change = (changed = new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
            var hasLoaded = feed.HasLoaded;
            var why = feed.Missing is { } lacking
                ? $"{lacking} {(isOverdue && !hasLoaded ? feed.Failure ?? WhyUnavailable(paxos) : null)}".TrimEnd()
                : await WhyInvalidAsync(services, options, createServices, ct).ConfigureAwait(false);
            if (why is null)
                break;
            if (why != missing)
                LogMissing(log, isOverdue || feed.HasLoaded ? LogLevel.Warning : LogLevel.Information, why);
            (missing, NeedsWrite) = (why, hasLoaded);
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
        (missing, NeedsWrite) = ("The app starts its services.", false);
        lifetime.ApplicationStarted.Register(() => missing = null);
        LogLoaded(log);
    }

    private static async Task<string?> WhyInvalidAsync(
        IServiceProvider services, OptionsCatalog options, Action createServices, CancellationToken ct)
    {
        try
        {
            await DeferredValidator.ValidateAsync(services, ct).ConfigureAwait(false);
            var why = options.WhyInvalid();
            ct.ThrowIfCancellationRequested();
            if (why is not null)
                return $"The app waits for valid options. {why}";
            createServices();
            return null;
        }
        // If the app exited, its node could be missing from the quorum that must accept the correction.
        catch (Exception e) when (options.CanMend(e) && !ct.IsCancellationRequested)
        {
            return $"The app waits for valid options. {e.Message}";
        }
    }

    [LoggerMessage("{Missing}")]
    private static partial void LogMissing(ILogger log, LogLevel level, string missing);

    [LoggerMessage(LogLevel.Information, "The configuration is loaded from the registers.")]
    private static partial void LogLoaded(ILogger log);

    private static string? WhyUnavailable(IPaxos paxos) =>
        paxos is PaxosExtension node ? node.Status.WithoutPendingGroups().Missing : ((PaxosClient)paxos).Calls.Missing;

    // The task is canceled when the actor system has ended, and fails if a prefix cannot be watched.
    private Task Follow(IPaxos paxos, ActorSystem system, OptionsCatalog options, TimeProvider time)
    {
        var settings = new SettingReader(system.Settings.Config.WithFallback(PaxosSettings.Defaults()).GetConfig("paxos"), "paxos");
        var ended = new CancellationTokenSource();
        system.RegisterOnTermination(ended.Cancel);
        Notices.Of(system).Derive(NoticeTopic.Configuration, () => feed.Problems.List(ProblemKind.Bad)
            .Concat(feed.Problems.List(ProblemKind.Ineffective))
            .Select(text => new Notice(text) { Level = null }));
        options.Discover(registrations);
        return feed.FollowAsync(
            paxos.Registers, options, settings.AtLeastOne("configuration-bytes"), time, () => changed.TrySetResult(), ended.Token);
    }
}
