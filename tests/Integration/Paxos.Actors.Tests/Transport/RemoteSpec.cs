using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Akka.Remote;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Monitoring;
using Paxos.Actors.Tests.Remoting;

namespace Paxos.Actors.Tests;

/// <summary>Nodes over Akka.Remote on loopback, with and without Akka.Cluster, whose gossip does not count for a quorum.</summary>
[Trait("Tier", "ci")]
public sealed class RemoteSpec
{
    [Theory]
    [InlineData("remote")]
    [InlineData("cluster")]
    [InlineData("remote", "5s")] // Akka's default, which an app without RemotingConfig has
    public async Task Three_nodes_decide_over_remoting(string provider, string retryGate = "200ms")
    {
        var gate = ConfigurationFactory.ParseString($"akka.remote.retry-gate-closed-for = {retryGate}");
        using var directory = new TemporaryDirectory();
        var ports = FreePorts.Take(3);
        var systems = ((string[])["a", "b", "c"])
            .Select((id, i) => ActorSystem.Create("paxos", gate.WithFallback(Settings(provider, id, ports[i], ports, directory.Path))))
            .ToArray();
        try
        {
            var nodes = systems.Select(PaxosExtension.For).ToArray();
            await Eventually.HoldsAsync(
                () => nodes.All(node => node.Status.State == NodeState.Running && node.Status.Groups[0].QuorumConnected),
                () => string.Join("; ", nodes.Select(node => $"{node.Status.State} {node.Status.Reason}")));
            Assert.Equal("blue", await nodes[0].DecideAsync("color", "blue"));
            Assert.Equal("blue", await nodes[1].DecideAsync("color", "red"));
            Assert.Equal("blue", await nodes[2].ReadDecisionAsync("color"));
            // No node has joined the Akka cluster. Only the settings say which nodes vote.
            await systems[2].Terminate();
            Assert.Equal("large", await nodes[0].DecideAsync("size", "large"));
        }
        finally
        {
            await Task.WhenAll(systems.Select(system => system.Terminate()));
        }
    }

    [Fact]
    public async Task A_leader_whose_process_ends_is_not_waited_for()
    {
        using var directory = new TemporaryDirectory();
        var ports = FreePorts.Take(3);
        // With this patience, a silent leader would be noticed only after ten minutes.
        var patience = ConfigurationFactory.ParseString("paxos.hearing.patience = 6000");
        var systems = ((string[])["a", "b", "c"])
            .Select((id, i) => ActorSystem.Create("paxos", patience.WithFallback(Settings("remote", id, ports[i], ports, directory.Path))))
            .ToArray();
        try
        {
            var nodes = systems.Select(PaxosExtension.For).ToArray();
            string Leaders() => string.Join("; ", nodes.Select(node => node.Status.Groups is [{ Leader: { } known }, ..] ? known.ToString() : "nobody"));
            await Eventually.HoldsAsync(() => Leaders() is "a; a; a" or "b; b; b" or "c; c; c", Leaders);
            var leader = nodes[0].Status.Groups[0].Leader!.Value;
            var index = leader.ToString()[0] - 'a';
            await systems[index].Terminate();
            var other = nodes[(index + 1) % 3];
            await Eventually.HoldsAsync(
                () => other.Status.Groups[0].Leader is { } next && next != leader,
                () => $"{other.Status.Groups[0].Leader} leads");
            await other.Registers.WriteAsync("color", "blue"u8.ToArray());
        }
        finally
        {
            await Task.WhenAll(systems.Select(system => system.Terminate()));
        }
    }

    [Theory]
    [InlineData("127.0.0.1")]
    [InlineData("localhost")]
    public async Task A_node_that_the_others_have_quarantined_is_told_and_takes_part_again_in_a_new_actor_system(string hostOfOthers)
    {
        using var directory = new TemporaryDirectory();
        var ports = FreePorts.Take(3);
        var systems = ((string[])["a", "b", "c"]).Select(Start).ToArray();
        try
        {
            var nodes = systems.Select(PaxosExtension.For).ToArray();
            foreach (var node in nodes)
                await node.ReadyAsync();

            // Akka.Cluster does the same with a member that it removes. Akka.Remote may keep an association that is just being set up, and
            // keeps one to another spelling of the address. Node c could go on using these, and would not be quarantined.
            var address = ((ExtendedActorSystem)systems[2]).Provider.DefaultAddress;
            await Eventually.HoldsAsync(
                () =>
                {
                    foreach (var other in systems[..2].Select(system => (IRemoteActorRefProvider)((ExtendedActorSystem)system).Provider))
                    {
                        other.Quarantine(address, AddressUidExtension.Uid(systems[2]));
                        other.Quarantine(address.WithHost(hostOfOthers), AddressUidExtension.Uid(systems[2]));
                    }
                    return nodes[2].WhenQuarantined.IsCompleted;
                },
                () => $"c did not notice the quarantine: {nodes[2].Status}");
            var reason = await nodes[2].WhenQuarantined;

            Assert.Contains("accept no messages from this actor system any more", reason, StringComparison.Ordinal);
            Assert.Equal(NodeState.Running, nodes[2].Status.State);
            await systems[2].Terminate();
            systems[2] = Start("c", 2);
            await PaxosExtension.For(systems[2]).ReadyAsync();
            Assert.All(nodes[..2], node => Assert.False(node.WhenQuarantined.IsCompleted));
        }
        finally
        {
            await Task.WhenAll(systems.Select(system => system.Terminate()));
        }

        ActorSystem Start(string id, int i) => ActorSystem.Create(
            "paxos", Settings("remote", id, ports[i], ports, directory.Path, hostOfOthers).WithFallback(PaxosExtension.RemotingConfig()));
    }

    [Fact]
    public async Task A_node_whose_actor_system_Akka_Cluster_has_ended_says_so()
    {
        using var directory = new TemporaryDirectory();
        var ports = FreePorts.Take(1);
        var system = ActorSystem.Create("paxos", Settings("cluster", "a", ports[0], ports, directory.Path));
        try
        {
            var node = PaxosExtension.For(system);
            await node.ReadyAsync();
            var cluster = Akka.Cluster.Cluster.Get(system);
            await cluster.JoinAsync(cluster.SelfAddress);

            cluster.Down(cluster.SelfAddress);
            await system.WhenTerminated;

            Assert.Equal(NodeState.Failed, node.Status.State);
            Assert.Contains("Akka.Cluster has removed this node", node.Status.Reason, StringComparison.Ordinal);
            await Assert.ThrowsAsync<NotAppliedException>(() => node.ReadyAsync());
        }
        finally
        {
            await system.Terminate();
        }
    }

    [Fact]
    public async Task A_node_that_waits_says_where_it_looks_for_each_other_one_and_what_happened_and_does_not_repeat_it()
    {
        using var directory = new TemporaryDirectory();
        var ports = FreePorts.Take(3);
        var settings = ConfigurationFactory.ParseString("akka.loglevel = INFO")
            .WithFallback(Settings("remote", "a", ports[0], ports, directory.Path));
        var system = ActorSystem.Create("paxos", settings.WithFallback(PaxosExtension.RemotingConfig()));
        try
        {
            var told = new ConcurrentBag<LogEvent>();
            Listener.Begin(system, told);
            var paxos = PaxosExtension.For(system);
            var waiting = $"Waiting for b at 127.0.0.1:{ports[1]}: Connection refused, c at 127.0.0.1:{ports[2]}: Connection refused.";
            using var enough = new CancellationTokenSource();
            var ready = paxos.ReadyAsync(enough.Token);
            await Eventually.HoldsAsync(() => told.Any(entry => $"{entry}".Contains(waiting, StringComparison.Ordinal)), () => string.Join('\n', told));
            Assert.Contains(waiting, paxos.Status.Missing, StringComparison.Ordinal);
            await enough.CancelAsync();
            var ended = await Assert.ThrowsAsync<OperationCanceledException>(() => ready);
            Assert.Contains(waiting, ended.Message, StringComparison.Ordinal);
            Assert.Single(told, entry => $"{entry}".Contains(waiting, StringComparison.Ordinal));
            Assert.DoesNotContain(told, entry => entry.LogSource.Contains("remote", StringComparison.OrdinalIgnoreCase) && $"{entry}".Contains("failed", StringComparison.Ordinal));
            Assert.DoesNotContain(told, entry => $"{entry}".Contains("NodeEnvelope", StringComparison.Ordinal));
            Assert.True(told.Count < 30, string.Join('\n', told));
        }
        finally
        {
            await system.Terminate();
        }
    }

    [Fact]
    public async Task An_app_is_warned_if_its_host_name_means_a_loopback_address()
    {
        using var directory = new TemporaryDirectory();
        var ports = FreePorts.Take(1);
        // LocalHost stands for a Debian machine's own name. It resolves to loopback, and the check exempts only the lower-case spelling.
        var host = ConfigurationFactory.ParseString("""
            akka.remote.dot-netty.tcp { hostname = LocalHost, public-hostname = "127.0.0.1" }
            paxos.insecure = [nodes]
            """);
        var system = ActorSystem.Create(
            "paxos",
            host.WithFallback(Settings("remote", "a", ports[0], ports, directory.Path)).WithFallback(PaxosExtension.RemotingConfig()));
        try
        {
            var told = new ConcurrentBag<LogEvent>();
            Listener.Begin(system, told);
            PaxosExtension.For(system);
            await Eventually.HoldsAsync(
                () => told.Any(entry => $"{entry}".Contains("public-hostname = \"LocalHost\"", StringComparison.Ordinal)), () => string.Join('\n', told));
        }
        finally
        {
            await system.Terminate();
        }
    }

    [Theory]
    [InlineData("paxos.node = \"\"", "paxos.node")]
    [InlineData("paxos.node = z", "paxos.node")]
    [InlineData("paxos.cluster = \"no spaces\"", "paxos.cluster")]
    [InlineData("paxos.members.b.address = \"\"", "paxos.members.b")]
    [InlineData("paxos.members.b.address = \"127.0.0.1\"", "paxos.members.b.address")]
    [InlineData("paxos.members.b.roles = [voter]", "paxos.members.b.roles")]
    [InlineData("paxos.members.b.roles = [proposer]", "paxos.members.b.roles")]
    [InlineData("paxos.members.a.address = \"127.0.0.1:1\"", "akka.remote.dot-netty.tcp")]
    [InlineData("paxos.operation-timeout = soon", "paxos.operation-timeout")]
    [InlineData("paxos.decisions.max-in-flight = 0", "paxos.decisions.max-in-flight")]
    [InlineData("paxos.journal-plugin = nowhere", "paxos.journal-plugin")]
    [InlineData("akka.remote.dot-netty.tcp.maximum-frame-size = 32000b", "akka.remote.dot-netty.tcp.maximum-frame-size")]
    [InlineData("akka.actor.provider = local", "akka.actor.provider")]
    [InlineData("paxos.bootstrap = sometimes", "paxos.bootstrap")]
    public async Task A_wrong_setting_is_named(string setting, string named)
    {
        using var directory = new TemporaryDirectory();
        var ports = FreePorts.Take(2);
        var system = ActorSystem.Create(
            "paxos", ConfigurationFactory.ParseString(setting).WithFallback(Settings("remote", "a", ports[0], ports, directory.Path)));
        try
        {
            var refused = Assert.Throws<PaxosConfigurationException>(() => PaxosExtension.For(system));
            Assert.Contains(named, refused.Message, StringComparison.Ordinal);
        }
        finally
        {
            await system.Terminate();
        }
    }

    [Fact]
    public async Task A_node_does_not_start_with_the_certificate_of_another_one()
    {
        using var files = new TlsFiles();
        var ports = FreePorts.Take(1);
        var config = ConfigurationFactory.ParseString(files.Settings("b"))
            .WithFallback(PaxosExtension.RemotingConfig())
            .WithFallback(Settings("remote", "a", ports[0], ports, files.PathOf("a")));
        var system = ActorSystem.Create("paxos", config);
        try
        {
            var refused = Assert.Throws<PaxosConfigurationException>(() => PaxosExtension.For(system));
            Assert.Contains("the certificate CN=b is not for node a, but for b", refused.Message, StringComparison.Ordinal);
        }
        finally
        {
            await system.Terminate();
        }
    }

    private static Config Settings(
        string provider, string id, int port, int[] ports, string directory, string hostOfOthers = "127.0.0.1") => ConfigurationFactory.ParseString($$"""
        akka.loglevel = WARNING
        akka.stdout-loglevel = WARNING
        akka.actor.provider = {{provider}}
        akka.remote.dot-netty.tcp.hostname = "127.0.0.1"
        akka.remote.dot-netty.tcp.port = {{port}}
        akka.remote.retry-gate-closed-for = 200ms
        akka.remote.dot-netty.tcp.maximum-frame-size = 2097152b
        paxos.node = {{id}}
        paxos.bootstrap = on
        paxos.operation-timeout = 20s
        paxos.data-dir = "{{HoconPath.Of(Path.Combine(directory, id))}}"
        {{string.Join('\n', ports.Select((other, i) => $"paxos.members.{(char)('a' + i)}.address = \"{hostOfOthers}:{other}\""))}}
        paxos.members.{{id}}.address = "127.0.0.1:{{port}}"
        """);
}
