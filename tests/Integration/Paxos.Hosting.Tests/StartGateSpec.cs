using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Paxos.Hosting.Tests;

/// <summary>The host treats the services of an app with <c>AddPaxosConfiguration</c> like those of any app.</summary>
[Trait("Tier", "ci")]
public sealed class StartGateSpec
{
    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(60);

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Services_get_the_same_calls_as_without_the_gate()
    {
        var plain = await TraceAsync(isGated: false);
        Assert.Equal(["factory disposed", "type disposed", "dependency disposed"], plain[^3..]);
        Assert.Equal(plain, await TraceAsync(isGated: true));
    }

    [Fact]
    public async Task A_failing_background_service_stops_the_host()
    {
        var failure = new TaskCompletionSource();
        using var app = Build(isGated: true, services => services.AddHostedService(_ => new Worker(failure.Task)));
        await app.StartAsync(Ct).WaitAsync(Bound, Ct);
        failure.SetException(new FormatException());
        await Assert.ThrowsAsync<FormatException>(() => app.WaitForShutdownAsync(Ct).WaitAsync(Bound, Ct));
    }

    [Fact]
    public async Task An_asynchronous_validator_runs_before_the_start()
    {
        var checks = 0;
        using var app = Build(isGated: true, services => services.AddOptions<List<string>>().ValidateOnStart().Validate(async (_, _) =>
        {
            await Task.Yield();
            return Interlocked.Increment(ref checks) > 0;
        }));
        await app.StartAsync(Ct).WaitAsync(Bound, Ct);
        Assert.NotEqual(0, checks);
        await app.StopAsync(Ct);
    }

    [Fact]
    public async Task A_constructor_that_fails_for_another_reason_than_options_fails_the_start()
    {
        using var app = Build(isGated: true, services => services.AddHostedService<Worker>());
        var failure = await Assert.ThrowsAsync<InvalidOperationException>(() => app.StartAsync(Ct).WaitAsync(Bound, Ct));
        Assert.Contains(nameof(Worker), failure.Message, StringComparison.Ordinal);
        await app.StopAsync(Ct);
    }

    [Fact]
    public async Task StartupTimeout_ends_the_wait_and_names_what_is_missing()
    {
        using var app = Build(isGated: true, services => services
            .Configure<HostOptions>(host => host.StartupTimeout = TimeSpan.FromSeconds(1))
            .AddOptions<List<string>>().BindConfiguration("App").Validate(_ => false).ValidateOnStart());
        var failure = await Assert.ThrowsAsync<TimeoutException>(() => app.StartAsync(Ct).WaitAsync(Bound, Ct));
        Assert.Contains("The app waits for", failure.Message, StringComparison.Ordinal);
        await app.StopAsync(Ct);
    }

    [Fact]
    public async Task Invalid_options_that_no_register_can_mend_fail_the_start()
    {
        using var app = Build(isGated: true, services =>
        {
            services.AddOptions<List<int>>().BindConfiguration("App").Validate(_ => false).ValidateOnStart();
            services.AddOptions<List<string>>().BindConfiguration("Mail").Validate(_ => false, "No host.").ValidateOnStart();
        });
        var failure = await Assert.ThrowsAsync<AggregateException>(() => app.StartAsync(Ct).WaitAsync(Bound, Ct));
        Assert.Contains("No host.", failure.Message, StringComparison.Ordinal);
        await app.StopAsync(Ct);
    }

    [Theory]
    [InlineData("App")]
    [InlineData("Mail")]
    public async Task A_canceled_start_ends_an_asynchronous_validator(string section)
    {
        using var start = new CancellationTokenSource();
        using var app = Build(isGated: true, services => services.AddOptions<List<string>>().BindConfiguration(section).ValidateOnStart()
            .Validate(async (_, ct) =>
            {
                await start.CancelAsync();
                await Task.Delay(Timeout.Infinite, ct);
                return true;
            }));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Task.Run(() => app.StartAsync(start.Token), Ct).WaitAsync(Bound, Ct));
        await app.StopAsync(Ct);
    }

    private static async Task<List<string>> TraceAsync(bool isGated)
    {
        List<string> calls = [];
        using (var app = Build(isGated, services => services
            .AddSingleton(_ => new Dependency(calls))
            .AddSingleton<IHostedService>(new Traced("instance", calls))
            .AddKeyedSingleton<IHostedService>("key", (_, _) => new Traced("keyed", calls))
            .AddHostedService<Injected>()
            .AddSingleton<IHostedService>(_ => new Traced("factory", calls))))
        {
            await app.StartAsync(Ct).WaitAsync(Bound, Ct);
            calls.AddRange(app.Services.GetServices<IHostedService>().Select(service => service.GetType().Name));
            await app.StopAsync(Ct);
        }
        return calls;
    }

    private static IHost Build(bool isGated, Action<IServiceCollection> add)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.ConfigureContainer(new DefaultServiceProviderFactory(new() { ValidateScopes = true }));
        if (isGated)
            builder.AddPaxosConfiguration("app/", "App");
        add(builder.Services.AddAkka("app", akka => akka.WithPaxos(new PaxosOptions { SingleNode = true, TemporaryData = true })));
        return builder.Build();
    }

    private sealed class Worker(Task work) : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken) => work;
    }

    private sealed record Dependency(List<string> Calls) : IDisposable
    {
        public void Dispose() => Calls.Add("dependency disposed");
    }

    private sealed class Injected(Dependency dependency) : Traced("type", dependency.Calls);

    private class Traced(string name, List<string> calls) : IHostedLifecycleService, IAsyncDisposable
    {
        public Task StartingAsync(CancellationToken cancellationToken) => Note("starting");

        public Task StartAsync(CancellationToken cancellationToken) => Note("start");

        public Task StartedAsync(CancellationToken cancellationToken) => Note("started");

        public Task StoppingAsync(CancellationToken cancellationToken) => Note("stopping");

        public Task StopAsync(CancellationToken cancellationToken) => Note("stop");

        public Task StoppedAsync(CancellationToken cancellationToken) => Note("stopped");

        public ValueTask DisposeAsync() => new(Note("disposed"));

        private Task Note(string call)
        {
            calls.Add($"{name} {call}");
            return Task.CompletedTask;
        }
    }
}
