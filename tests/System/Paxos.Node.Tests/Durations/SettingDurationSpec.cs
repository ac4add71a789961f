using Akka.Configuration;
using Akka.Configuration.Hocon;
using Akka.Coordination;
using Akka.Event;
using Paxos.Actors;
using Paxos.Actors.Exceptions;
using Paxos.Coordination;
using Paxos.Durations;
using Paxos.Node.Hosting;
using Paxos.Remoting;
using Paxos.TestKit.Clusters;

namespace Paxos.Node.Tests.Durations;

/// <summary>Starts nodes and a client with extreme values of each duration in reference.conf, and makes calls.</summary>
public sealed class SettingDurationSpec
{
    private const string Features = """
        paxos { leases = on, healing.enabled = on, election.preferred-leaders = [a] }
        akka.coordination.lease.paxos {
          lease-class = "Paxos.Coordination.PaxosLease, Paxos.Coordination"
          heartbeat-interval = 3s
          heartbeat-timeout = 15s
          lease-operation-timeout = 5s
        }
        """;

    /// <summary>A new cluster waits for these timers, so it takes as long as they say to become ready.</summary>
    private static readonly string[] StartTimers = ["paxos.heartbeat-interval", "paxos.hearing.interval", "paxos.election.stand-within"];

    public static TheoryData<string, string> Rows => RowsOf(DurationsIn(PaxosExtension.DefaultConfig(), "paxos"));

    public static TheoryData<string, string> LeaseRows => RowsOf(DurationsIn(Features, "akka"));

    [Fact]
    public Task A_member_with_an_operation_timeout_of_a_year_serves_calls() =>
        VirtualTime.RunAsync(() => ServeAsync("paxos.operation-timeout", "365d"));

    [Theory]
    [Trait("Tier", "ci")]
    [InlineData("paxos.client.operation-timeout")]
    [InlineData("paxos.election.timeout")]
    [InlineData("paxos.log.retry-base")]
    public Task A_timer_works_with_the_maximum(string setting) =>
        VirtualTime.RunAsync(() => ServeAsync(setting, ExtremeDurations.Text(TimeSpan.MaxValue)));

    [Fact]
    public void Durations_of_the_log_and_of_safety_rules_are_not_clamped()
    {
        var settings = new Actors.Settings.PaxosSettings(ConfigurationFactory.ParseString("""
            single-node = on, temporary-data = on
            silent-after = 100000d, users-known-for = 100000d, found-after = 100000d
            log { session-timeout = 100000d, idempotency-keep = 100000d }
            """).WithFallback(NodeFile.Settings().GetConfig("paxos")));
        var log = settings.Log.Sessions;

        Assert.All(
            [settings.SilentAfter, settings.UsersKnownFor, settings.FoundAfter, log.SessionTimeout, log.IdempotencyKeep],
            duration => Assert.Equal(TimeSpan.FromDays(100_000), duration));
    }

    // Otherwise, the other tests could not fail.
    [Fact]
    public Task Virtual_timers_refuse_the_same_delays_as_real_ones() => VirtualTime.RunAsync(async () =>
    {
        var (tooLong, clock) = (TimerLimits.Delay + TimeSpan.FromMilliseconds(1), VirtualTime.Clock);
        using var longest = new CancellationTokenSource(TimerLimits.Delay, clock);
        Assert.Throws<ArgumentOutOfRangeException>(() => new CancellationTokenSource(tooLong, clock));
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => Task.Delay(tooLong, clock));
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => new TaskCompletionSource().Task.WaitAsync(tooLong, clock));
    });

    [Theory]
    [Trait("Tier", "nightly")]
    [MemberData(nameof(Rows))]
    public Task A_setting_works_or_is_refused_by_name(string setting, string value) => VirtualTime.RunAsync(async () =>
    {
        try
        {
            await ServeAsync(setting, value);
        }
        catch (PaxosConfigurationException e)
        {
            Assert.Contains(setting, e.Message);
        }
    });

    [Theory]
    [Trait("Tier", "nightly")]
    [MemberData(nameof(LeaseRows))]
    public Task A_setting_of_the_lease_works_or_is_refused_by_name(string setting, string value) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await SimulatedCluster.StartAsync(nodes: 1, Features);

        var refusal = await Record.ExceptionAsync(async () =>
        {
            cluster.StartApp("app", $"{Features}\n{setting} = {value}");
            Assert.True(await LeaseOf("app").Acquire());
        });

        Assert.Equal(refusal is not null, await LeaseOf("a").Acquire());
        if (refusal is not null)
            Assert.Contains(setting.Split('.')[^1], refusal.Message);

        Lease LeaseOf(string owner) => LeaseProvider.Get(cluster.System(owner)).GetLease("lease", PaxosLease.ConfigPath, owner);
    });

    internal static IEnumerable<string> DurationsIn(Config config, string section) => DurationsIn(config.GetValue(section), section);

    private static IEnumerable<string> DurationsIn(HoconValue value, string path)
    {
        if (value.GetObject() is { } section)
            return section.Items.SelectMany(item => DurationsIn(item.Value, $"{path}.{item.Key}"));
        var hasUnit = value.GetString() is { } text && SettingText.BareNumber(text) is null && SettingText.Duration(text) is not null;
        return hasUnit || path.EndsWith("-timeout", StringComparison.Ordinal) ? [path] : [];
    }

    internal static TheoryData<string, string> RowsOf(IEnumerable<string> settings)
    {
        var rows = new TheoryData<string, string>();
        foreach (var setting in settings)
        {
            foreach (var value in ExtremeDurations.Texts)
                rows.Add(setting, value);
        }
        return rows;
    }

    private static async Task ServeAsync(string setting, string value)
    {
        var settings = $"{Features}\n{setting} = {value}";
        await using var cluster = SimulatedCluster.Create(settings: settings);
        foreach (var node in cluster.Names)
            cluster.Start(node);
        if (StartTimers.Contains(setting))
        {
            AssertWarned(cluster, "a", setting);
        }
        else
        {
            await cluster.ReadyAsync();
            await CallAsync(cluster["b"], "member");
            await CallAsync(cluster.StartApp("app", settings), "client");
        }
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(3));
        foreach (var node in cluster.Names)
        {
            await cluster.StopAsync(node);
            Assert.DoesNotContain(cluster.LogOf(node), entry => entry is Error || entry.Cause is ArgumentException or OverflowException);
        }
    }

    private static void AssertWarned(SimulatedCluster cluster, string name, string setting) =>
        Assert.Contains(cluster.LogOf(name), entry => entry is Warning && $"{entry.Message}".Contains(setting, StringComparison.Ordinal));

    private static async Task CallAsync(IPaxos paxos, string name)
    {
        await paxos.Registers.WriteAsync(name, new byte[1], idempotencyKey: name);
        Assert.NotNull(await paxos.Registers.ReadAsync(name));
        var waiting = paxos.WaitForDecisionAsync(name);
        Assert.Equal(await paxos.DecideAsync(name, "value"), await waiting);
        await using var session = await paxos.Registers.OpenSessionAsync(TimeSpan.FromSeconds(10));
        await using var held = await paxos.Lock(name).AcquireAsync();
    }
}
