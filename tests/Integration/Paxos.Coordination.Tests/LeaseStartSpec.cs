using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Configuration;
using Akka.Coordination;
using Akka.Event;
using Paxos.Actors;

namespace Paxos.Coordination.Tests;

/// <summary>
/// The lease of the split brain resolver in an app that has forgotten a setting. The resolver would notice only after a failure.
/// </summary>
public sealed class LeaseStartSpec
{
    [Fact]
    public async Task The_lease_starts_Paxos_if_the_app_has_not()
    {
        using var directory = new TemporaryDirectory();
        var port = FreePorts.Take(1)[0];
        using (var app = App(port, $$"""
            paxos.node = a
            paxos.bootstrap = on
            paxos.data-dir = "{{HoconPath.Of(directory.Path)}}"
            paxos.members.a.address = "127.0.0.1:{{port}}"
            """))
        {
            await app.LogsAsync("Node a takes part");
            await PaxosExtension.For(app.System).ReadyAsync();
        }
    }

    [Fact]
    public async Task Without_settings_for_Paxos_the_log_says_so_before_the_first_failure()
    {
        using var app = App(0, "");
        await app.LogsAsync("call WithPaxos");
    }

    [Theory]
    [InlineData("15s", true)]
    [InlineData("16s", false)]
    public async Task A_lease_that_outlives_the_next_decision_is_a_warning(string stableAfter, bool isWarning)
    {
        using var app = App(0, $"akka.cluster.split-brain-resolver.stable-after = {stableAfter}");
        await app.LogsAsync("call WithPaxos");
        Assert.Equal(isWarning, app.Logged.Any(line => line.Contains("split-brain-resolver.stable-after", StringComparison.Ordinal)));
    }

    private static LoggingApp App(int port, string settings) => new(ActorSystem.Create("app", ConfigurationFactory.ParseString($$"""
        akka.stdout-loglevel = OFF
        akka.loggers = []
        akka.actor.provider = remote
        akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = {{port}} }
        akka.coordination.lease.paxos {
          lease-class = "Paxos.Coordination.PaxosLease, Paxos.Coordination"
          heartbeat-timeout = 15s
          heartbeat-interval = 3s
          lease-operation-timeout = 100ms
        }
        {{settings}}
        """).WithFallback(PaxosExtension.RemotingConfig())));

    private sealed class LoggingApp : IDisposable
    {
        private readonly ConcurrentQueue<string> logged = [];
        private readonly IActorRef listener;

        public LoggingApp(ActorSystem system)
        {
            System = system;
            listener = system.ActorOf(Props.Create(() => new Listener(logged)));
            system.EventStream.Subscribe(listener, typeof(LogEvent));
            // As the split brain resolver does.
            LeaseProvider.Get(system).GetLease("app-akka-sbr", PaxosLease.ConfigPath, "app:1");
        }

        public ActorSystem System { get; }

        public IEnumerable<string> Logged => logged;

        public async Task LogsAsync(string text)
        {
            using var bound = new CancellationTokenSource(TimeSpan.FromSeconds(60));
            using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(10));
            while (!logged.Any(line => line.Contains(text, StringComparison.Ordinal)))
                await timer.WaitForNextTickAsync(bound.Token);
        }

        public void Dispose() => System.Terminate().Wait();
    }

    private sealed class Listener : ReceiveActor
    {
        public Listener(ConcurrentQueue<string> logged) => Receive<LogEvent>(entry => logged.Enqueue($"{entry.Message}"));
    }
}
