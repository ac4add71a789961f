using Akka.Cluster.Hosting;
using Akka.Cluster.Hosting.SBR;
using Akka.Cluster.Sharding;
using Akka.Configuration;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Paxos.Coordination;
using Step = System.Action<Akka.Hosting.AkkaConfigurationBuilder>;

namespace Paxos.Hosting.Tests;

/// <summary>The order of the builder's calls does not change the settings, and the app's own settings take precedence.</summary>
public sealed class SplitBrainProtectionTests
{
    private const string Resolver = "akka.cluster.split-brain-resolver";
    private const string Daemons = "akka.cluster.sharded-daemon-process.sharding";
    private const string Lease = PaxosLease.ConfigPath;
    private const string OwnLease = "akka.cluster.singleton.use-lease = mine\n"
        + "mine.lease-class = \"Paxos.Coordination.PaxosLease, Paxos.Coordination\"\n";

    private static readonly Config Defaults =
        ConfigurationFactory.FromResource<Akka.Cluster.Cluster>("Akka.Cluster.Configuration.Cluster.conf");

    [Theory]
    [InlineData(false, "15 3 5 20 40 5 5")]
    [InlineData(true, "3 0.6 3 4 20 1 1")]
    public void The_order_does_not_matter(bool isQuick, string seconds) => Assert.All(
        InEachOrder(
            akka => akka.WithPaxos(_ => { }),
            akka => akka.WithClustering(),
            akka => akka.WithShardRegion<int>("orders", _ => null!, HashCodeMessageExtractor.Create(1, _ => ""), new()),
            akka => akka.WithPaxosSplitBrainProtection(isQuick)),
        config =>
        {
            string[] times =
            [
                $"{Lease}.heartbeat-timeout", $"{Lease}.heartbeat-interval", $"{Lease}.lease-operation-timeout",
                $"{Resolver}.stable-after", $"{Resolver}.down-all-when-unstable",
                "akka.cluster.singleton.lease-retry-interval", "akka.cluster.sharding.lease-retry-interval",
            ];
            Assert.Equal(seconds, string.Join(' ', times.Select(it => FormattableString.Invariant($"{Seconds(config, it)}"))));
            Assert.Equal("lease-majority", config.GetString($"{Resolver}.active-strategy"));
            Assert.All(
                [$"{Resolver}.lease-majority.lease-implementation", "akka.cluster.singleton.use-lease", "akka.cluster.sharding.use-lease"],
                path => Assert.Equal(Lease, config.GetString(path)));
            var daemons = ClusterShardingSettings.Create(config.GetConfig(Daemons), config.GetConfig("akka.cluster.singleton"));
            Assert.Equal(Lease, daemons.LeaseSettings.LeaseImplementation);
            Assert.Equal(isQuick ? 1 : 5, daemons.LeaseSettings.LeaseRetryInterval.TotalSeconds);
            Assert.True(config.GetBoolean("paxos.quarantine.exit"));
            Assert.Empty(SplitBrainProtection.Mistakes(config).Concat(SplitBrainProtection.Warnings(config)));
        });

    [Fact]
    public void The_settings_of_the_app_win() => Assert.All(
        InEachOrder(
            akka => akka.WithPaxos(it => it.ExitOnQuarantine = false).WithPaxosLease(it => it.HeartbeatTimeout = TimeSpan.FromSeconds(15)),
            akka => akka.WithClustering(new() { SplitBrainResolver = new KeepOldestOption() }),
            akka => akka.AddHocon($"{Resolver}.stable-after = 17s\nakka.cluster.sharding.use-lease = other", HoconAddMode.Prepend),
            akka => akka.WithPaxosSplitBrainProtection(quickTakeover: true)),
        config =>
        {
            Assert.False(config.GetBoolean("paxos.quarantine.exit"));
            Assert.Equal((15, 17), (Seconds(config, $"{Lease}.heartbeat-timeout"), Seconds(config, $"{Resolver}.stable-after")));
            Assert.Equal("keep-oldest", config.GetString($"{Resolver}.active-strategy"));
            Assert.Equal("other", config.GetString("akka.cluster.sharding.use-lease"));
        });

    [Theory]
    [InlineData($"{Resolver}.stable-after = 30s", "is not above stable-after")]
    [InlineData($"{Resolver}.down-all-when-unstable = on", "is not above stable-after")]
    [InlineData($"{Resolver}.active-strategy = down-all", "all nodes exit")]
    [InlineData($"{Lease}.heartbeat-timeout = 2s", "heartbeat-timeout is below")]
    [InlineData($"{Lease}.lease-operation-timeout = 1s", "lease-operation-timeout is below")]
    [InlineData("paxos.quarantine.exit = False", "without its vote")]
    [InlineData($"{OwnLease}mine.heartbeat-timeout = 1s", "mine.heartbeat-timeout is below")]
    public void Settings_that_stop_too_much_get_a_warning(string hocon, string warning)
    {
        var config = Protected(hocon);

        Assert.Empty(SplitBrainProtection.Mistakes(config));
        Assert.Contains(warning, Assert.Single(SplitBrainProtection.Warnings(config)), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData($"{Resolver}.active-strategy = keep-majority", "uses no lease")]
    [InlineData($"{Resolver}.active-strategy = keep-oldest", "uses no lease")]
    [InlineData($"{Resolver}.active-strategy = static-quorum", "uses no lease")]
    [InlineData("akka.cluster.sharding.use-lease = \"\"", "may run twice")]
    [InlineData("akka.cluster.singleton.use-lease = \"\"", "may run twice")]
    [InlineData($"{Daemons}.use-lease = \"\"", "may run twice")]
    [InlineData("akka.cluster.sharding.coordinator-singleton = mine", "mine.use-lease is empty")]
    [InlineData("akka.cluster { singleton.use-lease = \"\", down-removal-margin = 0s }", "may run twice")]
    [InlineData("akka.cluster.downing-provider-class = \"\"", "the resolver does not run")]
    [InlineData("akka.cluster.downing-provider-class = \"Akka.Cluster.AutoDowning, Akka.Cluster\"", "the resolver does not run")]
    [InlineData($"{Resolver}.lease-majority.release-after = 1s", "in turn")]
    [InlineData("akka.cluster.run-coordinated-shutdown-when-down = off", "may keep running")]
    [InlineData("akka.coordinated-shutdown.terminate-actor-system = off", "may keep running")]
    [InlineData($"{Resolver}.stable-after = 20", "stable-after is 20, without a unit")]
    [InlineData($"{OwnLease}mine.heartbeat-timeout = 15", "mine.heartbeat-timeout is 15, without a unit")]
    public void Settings_that_let_both_sides_or_two_actors_run_are_mistakes(string hocon, string mistake) =>
        Assert.Contains(mistake, Assert.Single(SplitBrainProtection.Mistakes(Protected(hocon))), StringComparison.Ordinal);

    [Fact]
    public void The_times_of_the_resolvers_lease_do_not_matter_with_down_all() => Assert.Empty(
        SplitBrainProtection.Mistakes(Protected($"{Resolver} {{ active-strategy = down-all, lease-majority.release-after = 1s }}")));

    [Fact]
    public async Task An_app_without_Paxos_does_not_start()
    {
        await using var apps = new Apps();

        var refusal = await Assert.ThrowsAnyAsync<Exception>(() => apps.StartAsync(akka => akka.WithPaxosSplitBrainProtection()));

        Assert.Contains("needs WithClustering, and WithPaxos", refusal.ToString(), StringComparison.Ordinal);
    }

    private static Config Protected(string hocon) =>
        InEachOrder(akka => akka.WithPaxosSplitBrainProtection(quickTakeover: true).AddHocon(hocon, HoconAddMode.Prepend)).Single();

    private static double Seconds(Config config, string path) => config.GetTimeSpan(path).TotalSeconds;

    private static IEnumerable<Config> InEachOrder(params Step[] steps) => Orders(steps).Select(all =>
    {
        var builder = new AkkaConfigurationBuilder(new ServiceCollection(), "test");
        all(builder);
        return builder.Configuration.Value.WithFallback(Defaults);
    });

    private static IEnumerable<Step> Orders(Step[] steps) =>
        steps.Length == 1 ? steps : steps.SelectMany(first => Orders([.. steps.Except([first])]), (first, rest) => first + rest);
}
