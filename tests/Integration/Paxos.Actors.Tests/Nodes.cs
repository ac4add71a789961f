using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using Paxos.Actors.Registers;
using Paxos.TestKit.Network;

namespace Paxos.Actors.Tests;

/// <summary>Three nodes and an app, each an actor system with remoting.</summary>
internal sealed class Nodes : IAsyncDisposable
{
    private readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("paxos-client-");
    private readonly Dictionary<string, ActorSystem> systems = [];

    private Nodes(PaxosSetup setup, string settings, FaultyNetwork? network)
    {
        string[] ids = ["a", "b", "c"];
        var ports = FreePorts.Take(3);
        for (var i = 0; i < 3; i++)
        {
            var own = network is null ? setup : setup.WithTransport(network.Join());
            systems.Add(ids[i], ActorSystem.Create("paxos", ActorSystemSetup.Create(own, BootstrapSetup.Create().WithConfig(ConfigurationFactory.ParseString($$"""
                paxos.protocol = {{Environment.GetEnvironmentVariable("PAXOS_PROTOCOL") ?? "paxos"}}
                {{settings}}
                {{Remoting(ports[i])}}
                paxos.node = {{ids[i]}}
                paxos.bootstrap = on
                paxos.operation-timeout = 20s
                paxos.data-dir = "{{HoconPath.Of(Path.Combine(directory.FullName, ids[i]))}}"
                {{string.Join('\n', ports.Select((port, other) => $"paxos.members.{ids[other]}.address = \"127.0.0.1:{port}\""))}}
                """)))));
        }
        var app = BootstrapSetup.Create().WithConfig(AppSettings(ports, "paxos.client.operation-timeout = 30s"));
        App = ActorSystem.Create("app", setup.Clock is { } clock ? app.And(PaxosSetup.Empty.WithClock(clock)) : ActorSystemSetup.Create(app));
    }

    public ActorSystem App { get; }

    public PaxosClient Client => PaxosClient.For(App);

    public IEnumerable<string> Up => systems.Keys;

    public string Leader => Up.Select(id => PaxosExtension.For(systems[id]).Status.Groups[0].Leader?.ToString()).FirstOrDefault(leader => leader is not null) ?? "";

    /// <summary>The leader of the first group, as this node knows it.</summary>
    public string? LeaderAt(string id) => PaxosExtension.For(systems[id]).Status.Groups[0].Leader?.ToString();

    /// <param name="network">The network between the nodes. Null: they use Akka.Remote, like the app.</param>
    public static async Task<Nodes> LedAsync(PaxosSetup setup, string settings = "", FaultyNetwork? network = null)
    {
        var nodes = new Nodes(setup, settings, network);
        foreach (var system in nodes.systems.Values)
            PaxosExtension.For(system);
        await Eventually.HoldsAsync(
            () => nodes.systems.Values.All(system => PaxosExtension.For(system).Status.IsReady),
            () => string.Join("; ", nodes.systems.Values.Select(system => $"{PaxosExtension.For(system).Status.State} {PaxosExtension.For(system).Status.Reason}")));
        await Eventually.AgreeOnLeadersAsync([.. nodes.systems.Values.Select(PaxosExtension.For)]);
        return nodes;
    }

    public ActorSystem System(string id) => systems[id];

    public async Task StopAsync(string id)
    {
        systems.Remove(id, out var system);
        await system!.Terminate();
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(systems.Values.Append(App).Select(system => system.Terminate()));
        directory.Delete(recursive: true);
    }

    public static Config AppSettings(int[] ports, string more = "") => ConfigurationFactory.ParseString($$"""
        {{more}}
        {{Remoting(0)}}
        paxos.client.contacts = [{{string.Join(", ", ports.Select(port => $"\"127.0.0.1:{port}\""))}}]
        """);

    private static string Remoting(int port) => $$"""
        akka.loglevel = WARNING
        akka.stdout-loglevel = WARNING
        akka.log-dead-letters = off
        akka.actor.provider = remote
        akka.remote.dot-netty.tcp.hostname = "127.0.0.1"
        akka.remote.dot-netty.tcp.port = {{port}}
        akka.remote.retry-gate-closed-for = 200ms
        akka.remote.dot-netty.tcp.maximum-frame-size = {{IRegisterStore.MaxValueBytes + 8 * 1024}}b
        {{SpyingSerializer.Setting}}
        """;
}
