using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Paxos.Actors;
using Paxos.Coordination;

namespace Paxos.Hosting.Tests;

/// <summary>Members and clients serve with Akka's switches for checking and debugging.</summary>
public sealed class AkkaSwitchesSpec
{
    private const string Debugging = """
        akka {
          loglevel = DEBUG
          log-config-on-start = on
          log-dead-letters = on
          log-dead-letters-during-shutdown = on
          actor {
            telemetry.enabled = on
            debug { receive = on, autoreceive = on, lifecycle = on, fsm = on, event-stream = on, unhandled = on, log-timers = on }
            debug.router-misconfiguration = on
          }
          remote {
            log-received-messages = on
            log-sent-messages = on
            log-remote-lifecycle-events = DEBUG
            log-frame-size-exceeding = 10b
            log-buffer-size-exceeding = 1
            dot-netty.tcp.log-transport = on
          }
          stream.materializer { debug-logging = on, debug.fuzzing-mode = on }
          persistence.journal-plugin-fallback.replay-filter.debug = on
        }
        paxos.operation-timeout = 60s
        paxos.client.operation-timeout = 60s
        """;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Theory]
    [Trait("Tier", "ci")]
    [InlineData(PaxosJournal.Sql, "serialize-creators = on")]
    [InlineData(PaxosJournal.Sql, "serialize-messages = on")]
    [InlineData(PaxosJournal.Sql, "serialization-settings.allow-unregistered-types = off")]
    [InlineData(PaxosJournal.Segments, "serialize-creators = on, serialize-messages = on")]
    [InlineData(PaxosJournal.Segments, "serialize-messages = on, provider = cluster")]
    public async Task Members_and_a_client_serve(PaxosJournal journal, string checks)
    {
        await using var apps = new Apps();
        var members = FreePorts.Take(2).ToDictionary(port => $"node-{port}", port => $"127.0.0.1:{port}");
        List<IServiceProvider> all = [];
        foreach (var node in members.Keys)
        {
            var options = new PaxosOptions { Node = node, Members = members, Bootstrap = true, Journal = journal };
            options.DataDirectory = apps.Directory[node];
            all.Add(await apps.StartAsync(akka => Switched(akka).WithPaxos(options)));
        }
        var client = new PaxosClientOptions { System = "orders", Contacts = [.. members.Values] };
        all.Add(await apps.StartAsync(akka => Switched(akka).WithPaxosClient(client)));

        using var limit = CancellationTokenSource.CreateLinkedTokenSource(Ct);
        limit.CancelAfter(TimeSpan.FromMinutes(2));
        foreach (var (index, paxos) in all.Select(app => app.GetRequiredService<IPaxos>()).Index())
        {
            await paxos.ReadyAsync(limit.Token);
            await using var held = await paxos.Lock("reports").AcquireAsync(limit.Token);
            var written = await paxos.Register<int>("count").WriteAsync(index, Ct);
            Assert.Equal(written, await paxos.Register<int>("count").ReadAsync(Ct));
            Assert.Equal(written, (await paxos.Register<int>("count").WatchAsync(ct: limit.Token).FirstAsync(Ct)).Value);
            // The serializer sends values of 16 KiB or more as attachments.
            var large = await paxos.Register<string>("large").WriteAsync(new string((char)('a' + index), 20_000), Ct);
            foreach (var reader in all)
                Assert.Equal(large, await reader.GetRequiredService<IPaxos>().Register<string>("large").ReadAsync(Ct));
            Assert.Equal("0", await paxos.DecideAsync("first", $"{index}", Ct));
            Assert.Single((await paxos.ListDecisionsAsync(ct: Ct)).Items);
        }

        AkkaConfigurationBuilder Switched(AkkaConfigurationBuilder akka) => akka
            .ConfigureLoggers(loggers => loggers.ClearLoggers().AddLoggerFactory())
            .AddHocon($"{Debugging}\nakka.actor {{ {checks} }}", HoconAddMode.Prepend);
    }
}
