using Akka.Configuration;
using Akka.Discovery;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Monitoring;
using Paxos.Actors.Settings;
using Paxos.Actors.Wire;
using Paxos.TestKit.Clusters;
using Paxos.TestKit.Runtime;
using static Paxos.Actors.Tests.Healing.HealingCluster;

namespace Paxos.Actors.Tests.Healing;

public sealed class DiscoverySpec
{
    private const string Dns = "discovery { method = dns, service-name = nodes, port = 1 }\n";

    private static readonly string Method = $"akka.discovery.scripted.class = \"{typeof(ScriptedDiscovery).AssemblyQualifiedName}\"\n";

    [Theory]
    [Trait("Tier", "ci")]
    [InlineData("nothing", "finds no node")]
    [InlineData("throws", "has failed: The registry is down.")]
    [InlineData("hangs", "timed out")]
    [InlineData("portless", "Set paxos.discovery.port")]
    public Task Founders_that_reach_each_other_wait_while_their_discovery_fails(string service, string why) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create(Heals + Discovers("paxos", service));
        foreach (var node in cluster.Names)
            cluster.Start(node);
        await OutwaitAsync();
        Assert.All(cluster.Names, node => Assert.Equal(NodeState.Forming, cluster[node].Status.State));
        Assert.Contains(why, cluster["a"].Status.Missing);
    });

    [Theory]
    [InlineData("late")]
    [InlineData("partial")]
    [InlineData("flaky")]
    [Trait("Tier", "ci")]
    public Task A_cluster_forms_with_the_answers_of_real_resolvers(string service) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create(Heals + Discovers("paxos", service));
        foreach (var node in cluster.Names)
            cluster.Start(node);
        await cluster.HasAsync("abc/");
    });

    [Fact]
    [Trait("Tier", "ci")]
    public Task Duplicates_and_strangers_neither_stand_in_for_a_founder_nor_keep_it_from_founding() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create(Heals + Discovers("paxos", "aabbcde"));
        cluster.Start("a");
        cluster.Start("b");
        cluster.Join("d");
        cluster.Join("e", "paxos.cluster = other");
        await OutwaitAsync();
        Assert.Contains("Waiting for c", cluster["a"].Status.Missing);
        cluster.Start("c");
        await cluster.HasAsync("abc/d");
        Assert.Contains("No member of cluster 'other' answers", cluster["e"].Status.Missing);
    });

    [Fact]
    public Task A_probe_does_not_admit_its_sender_because_it_cannot_reveal_an_old_disk() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(Discovers("paxos", "ab"), nodes: 2);
        await cluster.CrashAsync("b");
        cluster.Network.Lose(envelope => envelope.Message is Heartbeat { IsProbe: false });
        cluster.Network.Watch(envelope => envelope.Message is Heartbeat { IsProbe: true } && $"{envelope.To.Id}" == "b");
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(1));
        cluster.Start("b");
        await OutwaitAsync();
        await cluster.Network.AllFiredAsync();
        Assert.False(Assert.Single(cluster["b"].Status.Peers).IsHeard);
    });

    [Fact]
    public Task A_client_finds_the_members_or_says_why_not() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        var finder = cluster.StartApp("finder", "paxos.client.contacts = []\n" + Discovers("paxos.client", "zb"));
        Assert.Equal("blue", await finder.DecideAsync("color", "blue"));
        var lost = cluster.StartApp("lost", "paxos.client.contacts = []\n" + Discovers("paxos.client", "throws"));
        Assert.Contains("The registry is down", (await Assert.ThrowsAsync<NotAppliedException>(() => lost.DecideAsync("color", "red"))).Message);
    });

    [Theory]
    [InlineData("paxos.discovery { method = consul, service-name = x }", "method is 'consul', which Akka.Discovery cannot load")]
    [InlineData("paxos.cluster-role = x\nakka.cluster.roles = [x]", "without akka.actor.provider = cluster")]
    [InlineData("paxos.cluster-role = x", "This node is a client")]
    public Task A_node_that_cannot_discover_does_not_start(string settings, string why) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create(settings);
        Assert.Contains(why, Assert.Throws<PaxosConfigurationException>(() => cluster.Start("a")).Message);
    });

    [Theory]
    [InlineData(Dns, "founders is empty")]
    [InlineData("founders = [a]", "founders has no addresses")]
    [InlineData(Dns + "founders = [a, a]", "has 'a' twice")]
    [InlineData(Dns + "founders = [\"a=h:1\"]", "is not a node id")]
    [InlineData(Dns + "founders = [a]\nmembers.a.address = \"h:1\"", "so is paxos.members")]
    [InlineData(Dns + "founders = [a]\nhealing.voters = 4", "Use 3 or 5")]
    [InlineData("discovery { method = dns, service-name = nodes }", "port is not set")]
    [InlineData("discovery.method = config", "service-name is not set")]
    [InlineData("discovery.service-name = nodes", "method is not set")]
    public void A_wrong_setting_is_named(string settings, string why) =>
        Assert.Contains(why, Assert.Throws<PaxosConfigurationException>(() => Read(settings)).Message);

    [Fact]
    public void The_id_comes_from_the_host_name() =>
        Assert.Equal(System.Net.Dns.GetHostName().Split('.')[0], Read(Dns + "founders = [a]").Node.ToString());

    private static PaxosSettings Read(string settings) =>
        new(ConfigurationFactory.ParseString($"auto-join = on\naddress = \"h:2\"\n{settings}").WithFallback(PaxosSettings.Defaults().GetConfig("paxos")));

    private static string Discovers(string section, string service) => $"{Method}{section}.discovery {{ method = scripted, service-name = {service} }}";

    /// <summary>The service name is a fault, or has a letter for each node.</summary>
    public sealed class ScriptedDiscovery : ServiceDiscovery
    {
        private int lookups;

        public override Task<Resolved> Lookup(Lookup lookup, TimeSpan resolveTimeout) => lookup.ServiceName switch
        {
            "throws" => throw new IOException("The registry is down."),
            "hangs" => new TaskCompletionSource<Resolved>().Task,
            "nothing" => Task.FromResult(new Resolved("", [])),
            "portless" => Task.FromResult(new Resolved("", [new ResolvedTarget("a")])),
            "late" => LateAsync(),
            "partial" => Task.FromResult(Answer("cbac".Substring(lookups++ % 3, 2))),
            "flaky" => Task.FromResult(Answer(lookups++ % 2 == 0 ? "" : "abc")),
            var nodes => Task.FromResult(Answer(nodes)),
        };

        private static Resolved Answer(string nodes) => new("", nodes.Select(node => new ResolvedTarget($"{node}", VirtualSystem.Port)));

        private static async Task<Resolved> LateAsync()
        {
            await VirtualTime.DelayAsync(TimeSpan.FromSeconds(5));
            return Answer("abc");
        }
    }
}
