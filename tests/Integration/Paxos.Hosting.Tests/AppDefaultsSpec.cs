using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Event;
using Akka.Hosting;
using Akka.Hosting.Logging;
using Akka.TestKit;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Paxos.Actors;

namespace Paxos.Hosting.Tests;

/// <summary>The journal, the scheduler and the logger of an app that tunes nothing, and of one that names its own.</summary>
public sealed class AppDefaultsSpec : IDisposable
{
    private static readonly string Own = $"""
        akka.scheduler.implementation = "{typeof(TestScheduler).AssemblyQualifiedName}"
        akka.loggers = ["{typeof(DefaultLogger).AssemblyQualifiedName}"]
        """;

    private static readonly Dictionary<string, Action<AkkaConfigurationBuilder>> Setups = new()
    {
        ["a node"] = akka => Node(akka),
        ["a client"] = akka => akka.WithPaxosClient(options => options.Contacts = ["127.0.0.1:1"]),
        ["Akka's scheduler"] = akka => Node(akka, options => options.UseSleepingScheduler = false),
        ["Akka's scheduler after the recommended settings"] = akka =>
            Node(akka.AddHocon(PaxosExtension.RemotingConfig(), HoconAddMode.Append), options => options.UseSleepingScheduler = false),
        ["HOCON before"] = akka => Node(akka.AddHocon(Own, HoconAddMode.Append)),
        ["prepended HOCON"] = akka => Node(akka).AddHocon(Own, HoconAddMode.Prepend),
        ["appended HOCON"] = akka => Node(akka).AddHocon(Own, HoconAddMode.Append).AddHocon("a = b", HoconAddMode.Prepend),
        ["loggers before"] = akka => Node(akka.ConfigureLoggers(loggers => loggers.AddDefaultLogger())),
        ["loggers afterwards"] = akka => Node(akka).ConfigureLoggers(loggers => loggers.ClearLoggers().AddDefaultLogger()),
        ["only a level"] = akka => Node(akka).ConfigureLoggers(loggers => loggers.LogLevel = Akka.Event.LogLevel.DebugLevel),
    };

    private readonly TemporaryDirectory directory = new();

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public void Dispose() => directory.Dispose();

    [Theory]
    [InlineData("a node", "SleepingScheduler", typeof(LoggerFactoryLogger))]
    [InlineData("a client", "SleepingScheduler", typeof(LoggerFactoryLogger))]
    [InlineData("Akka's scheduler", nameof(HashedWheelTimerScheduler), typeof(LoggerFactoryLogger))]
    [InlineData("Akka's scheduler after the recommended settings", nameof(HashedWheelTimerScheduler), typeof(LoggerFactoryLogger))]
    [InlineData("HOCON before", nameof(TestScheduler), typeof(DefaultLogger))]
    [InlineData("prepended HOCON", nameof(TestScheduler), typeof(DefaultLogger))]
    [InlineData("appended HOCON", nameof(TestScheduler), typeof(DefaultLogger))]
    [InlineData("loggers before", "SleepingScheduler", typeof(DefaultLogger))]
    [InlineData("loggers afterwards", "SleepingScheduler", typeof(DefaultLogger))]
    [InlineData("only a level", "SleepingScheduler", typeof(LoggerFactoryLogger))]
    public void The_scheduler_and_the_logger_yield_to_those_of_the_app(string setup, string scheduler, Type logger)
    {
        var akka = new AkkaConfigurationBuilder(new ServiceCollection(), "app");
        Setups[setup](akka);

        var settings = new Settings(null, akka.Configuration.Value);

        Assert.Equal(scheduler, settings.SchedulerClass.Split(',')[0].Split('.')[^1]);
        Assert.Equal([logger], settings.Loggers.Select(name => Type.GetType(name)));
        Assert.Contains(scheduler, settings.Config.Root.ToString(), StringComparison.Ordinal);
    }

    [Theory]
    [Trait("Tier", "ci")]
    [InlineData(null, true)]
    [InlineData(PaxosJournal.Sql, false)]
    public async Task A_node_logs_through_ILogger_and_keeps_its_journal_without_the_option(PaxosJournal? first, bool hasSegments)
    {
        foreach (var (journal, expected) in new[] { (first, (string?)null), (null, "on") })
        {
            using var log = new Lines();
            var builder = Host.CreateEmptyApplicationBuilder(new() { EnvironmentName = Environments.Development });
            builder.Logging.AddProvider(log);
            var options = new PaxosOptions { SingleNode = true, WaitUntilReady = true, DataDirectory = directory.Path, Journal = journal };
            builder.Services.AddPaxos().AddAkka("app", akka => akka.WithPaxos(options));
            using var host = builder.Build();
            await host.StartAsync(Ct);
            var lamp = host.Services.GetRequiredService<IPaxos>().Register<string>("lamp");

            Assert.Equal(expected, (await lamp.ReadAsync(Ct))?.Value);
            await lamp.WriteAsync("on", Ct);
            host.Services.GetRequiredService<ActorSystem>().Log.Info("The lamp is {0}.", "on");

            await log.WhenLogged("The lamp is on.").Task.WaitAsync(TimeSpan.FromMinutes(1), Ct);
            Assert.Equal(hasSegments, Directory.Exists(directory["segments"]));
            await host.StopAsync(Ct);
        }
    }

    private static AkkaConfigurationBuilder Node(AkkaConfigurationBuilder akka, Action<PaxosOptions>? change = null) =>
        akka.WithPaxos(options =>
        {
            options.SingleNode = true;
            change?.Invoke(options);
        });

    private sealed class Lines : ILoggerProvider, ILogger
    {
        private readonly ConcurrentDictionary<string, TaskCompletionSource> lines = new();

        public TaskCompletionSource WhenLogged(string line) =>
            lines.GetOrAdd(line, _ => new(TaskCreationOptions.RunContinuationsAsynchronously));

        public ILogger CreateLogger(string categoryName) => this;

        public bool IsEnabled(Microsoft.Extensions.Logging.LogLevel logLevel) => true;

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public void Log<TState>(
            Microsoft.Extensions.Logging.LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter) => WhenLogged(formatter(state, exception).Split("] ")[^1]).TrySetResult();

        public void Dispose() => lines.Clear();
    }
}
