using Akka.Actor;
using Akka.Configuration;
using Paxos.Actors;
using Paxos.TestKit.Clusters;

namespace Paxos.Node.Tests.Compatibility;

/// <summary>One kind of data in the fixtures. Each stage writes under its own name.</summary>
internal interface ISampleData
{
    PaxosSetup Add(PaxosSetup setup);

    Task WriteAsync(PaxosExtension paxos, string stage);

    /// <summary>Fills a slot of the log, and changes nothing that <see cref="ReadAsync"/> returns.</summary>
    Task PadAsync(PaxosExtension paxos);

    /// <summary>Returns all that the stage has written, as lines of text.</summary>
    Task<List<string>> ReadAsync(PaxosExtension paxos, string stage);
}

/// <summary>
/// An app that is the only node of its cluster. tests/System/Compatibility/record.sh compiles it with an earlier release to write the fixtures,
/// and the tests read them with it.
/// </summary>
internal sealed class SampleApp(ActorSystem system, IReadOnlyList<ISampleData> data, ClusterClock clock) : IAsyncDisposable
{
    /// <summary>The stage whose writes are only in the snapshots of a fixture.</summary>
    public const string InSnapshot = "snapshot";

    /// <summary>The stage whose writes are only in the journal of a fixture.</summary>
    public const string InJournal = "journal";

    public PaxosExtension Paxos { get; } = PaxosExtension.For(system);

    public ClusterClock Clock => clock;

    public static async Task<SampleApp> StartAsync(string directory, string settings, IReadOnlyList<ISampleData> data)
    {
        var port = FreePorts.Take(1)[0];
        var node = ConfigurationFactory.ParseString(settings).GetString("paxos.node", "a");
        var config = ConfigurationFactory.ParseString($$"""
            akka {
              loglevel = ERROR
              stdout-loglevel = ERROR
              actor.provider = remote
              coordinated-shutdown.run-by-clr-shutdown-hook = off
              remote.dot-netty.tcp { hostname = "127.0.0.1", port = {{port}} }
            }
            paxos {
              node = {{node}}
              bootstrap = on
              members.{{node}}.address = "127.0.0.1:{{port}}"
              data-dir = "{{HoconPath.Of(directory)}}"
              operation-timeout = 2m
              # Sessions outlast the hours by which the tests move the clock.
              log.session-timeout = 240h
            }
            {{settings}}
            """).WithFallback(PaxosExtension.RemotingConfig());
        var clock = new ClusterClock();
        var setup = data.Aggregate(PaxosSetup.Empty.WithClock(clock), (sum, kind) => kind.Add(sum));
        var system = ActorSystem.Create("paxos", BootstrapSetup.Create().WithConfig(config).And(setup));
        try
        {
            var app = new SampleApp(system, data, clock);
            await app.Paxos.ReadyAsync().WaitAsync(Processes.Eventually.Bound);
            return app;
        }
        catch
        {
            await system.Terminate();
            throw;
        }
    }

    public Task WriteAsync(string stage) => Task.WhenAll(data.Select(kind => kind.WriteAsync(Paxos, stage)));

    public Task PadAsync() => Task.WhenAll(data.Select(kind => kind.PadAsync(Paxos)));

    public async Task<List<string>> ReadAsync(params string[] stages)
    {
        List<string> lines = [];
        foreach (var stage in stages)
        {
            foreach (var kind in data)
                lines.AddRange(await kind.ReadAsync(Paxos, stage));
        }
        return lines;
    }

    public async ValueTask DisposeAsync() => await system.Terminate();
}
