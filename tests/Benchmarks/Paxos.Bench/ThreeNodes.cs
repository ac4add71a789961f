using Akka.Actor;
using Akka.Configuration;
using Paxos.Actors;

namespace Paxos.Bench;

/// <summary>A cluster of three nodes in this process. Each has an actor system and a data directory of its own.</summary>
internal sealed class ThreeNodes : IAsyncDisposable
{
    private readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("paxos-bench-");

    private ThreeNodes()
    {
        var addresses = Loopback.FreeAddresses(3);
        Systems = [.. Enumerable.Range(0, 3).Select(node => ActorSystem.Create("paxos", Settings(node, addresses)))];
    }

    public IReadOnlyList<ActorSystem> Systems { get; }

    /// <summary>Starts the nodes, and waits until they are ready.</summary>
    public static async Task<ThreeNodes> StartAsync()
    {
        var nodes = new ThreeNodes();
        await Task.WhenAll(nodes.Systems.Select(system => PaxosExtension.For(system).ReadyAsync()));
        return nodes;
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(Systems.Select(system => system.Terminate()));
        directory.Delete(recursive: true);
    }

    private Config Settings(int node, string[] addresses) => ConfigurationFactory.ParseString($$"""
        akka {
          loglevel = OFF
          stdout-loglevel = OFF
          actor.provider = remote
          remote.dot-netty.tcp { hostname = "127.0.0.1", port = {{addresses[node].Split(':')[1]}} }
          coordination.lease.paxos {
            lease-class = "Paxos.Coordination.PaxosLease, Paxos.Coordination"
            heartbeat-timeout = 15s
            heartbeat-interval = 3s
            lease-operation-timeout = 5s
          }
        }
        paxos {
          node = n{{node}}
          bootstrap = on
          data-dir = "{{directory.FullName}}/{{node}}"
          journal-plugin = "paxos.segment-journal"
          members { {{string.Join(", ", addresses.Select((address, i) => $"n{i}.address = \"{address}\""))}} }
        }
        """).WithFallback(PaxosExtension.RemotingConfig());
}
