using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Cluster.Hosting.SBR;
using Akka.Configuration;
using Akka.Coordination;
using Akka.Hosting;
using Akka.Remote.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Paxos.Actors;
using Paxos.Actors.Settings;

namespace Paxos.Hosting.Tests;

/// <summary>The HOCON that the options become.</summary>
public sealed class HoconTests
{
    private static readonly PaxosOptions Options = new()
    {
        Cluster = "orders",
        Node = "b",
        Members = new Dictionary<string, string> { ["a"] = "10.0.0.1:4053", ["b"] = "10.0.0.2:4054" },
        Bootstrap = true,
        DataDirectory = """C:\data "b" ${x}""",
        OperationTimeout = TimeSpan.FromSeconds(2.5),
    };

    [Fact]
    public void Options_become_settings()
    {
        var settings = SettingsOf(Builder().WithPaxos(Options));
        Assert.Equal("orders", settings.Cluster);
        Assert.Equal("b", settings.Node.ToString());
        Assert.Equal(["a=10.0.0.1:4053", "b=10.0.0.2:4054"], settings.Members.Values.Select(member => $"{member.Id}={member.Address}"));
        Assert.True(settings.Bootstrap);
        Assert.False(settings.Join);
        Assert.Equal(Options.DataDirectory, settings.DataDirectory);
        Assert.Equal(Options.OperationTimeout, settings.OperationTimeout);
    }

    [Fact]
    public void Names_of_members_may_have_dots_and_be_numbers()
    {
        var settings = SettingsOf(Builder().WithPaxos(options =>
        {
            options.Node = "1";
            options.Members = new Dictionary<string, string> { ["1"] = "localhost:1", ["Node_2.eu"] = "localhost:2" };
        }));
        Assert.Equal(["1", "Node_2.eu"], settings.Members.Keys.Select(id => id.ToString()));
    }

    [Fact]
    public void Options_override_HOCON_and_leave_the_rest_of_it()
    {
        const string hocon = """
            akka.loglevel = ERROR
            paxos { node = a, cluster = other, join = on, log.window = 7 }
            """;
        var builder = Builder().AddHocon(hocon, HoconAddMode.Append).WithPaxos(new PaxosOptions { Node = "b", Members = Options.Members });
        var settings = SettingsOf(builder);
        Assert.Equal("other b True 7", $"{settings.Cluster} {settings.Node} {settings.Join} {settings.Log.Options.Window}");
        Assert.Equal("ERROR", builder.Configuration.Value.GetString("akka.loglevel"));
    }

    [Fact]
    public void The_node_listens_at_its_address_with_the_recommended_remoting()
    {
        var config = Builder().WithPaxos(Options).Configuration.Value;
        Assert.Equal("10.0.0.2:4054", ListensAt(config));
        Assert.Equal("remote", config.GetString("akka.actor.provider"));
        Assert.Equal("Paxos.Remoting.SocketTransport, Paxos.Remoting", config.GetString("akka.remote.dot-netty.tcp.transport-class"));
        Assert.Equal("Paxos.Remoting.SameThreadExecutor, Paxos.Remoting", config.GetString("paxos-dispatcher.executor"));
        Assert.False(config.HasPath("akka.actor.default-dispatcher"));
    }

    [Theory]
    [InlineData("akka.tcp://other@10.0.0.2:4054", "10.0.0.2:4054")]
    [InlineData("[::1]:4054", "[::1]:4054")]
    [InlineData("nonsense", ":0")]
    public void The_address_may_have_other_forms(string address, string expected)
    {
        var config = Builder().WithPaxos(new PaxosOptions { Node = "b", Address = address }).Configuration.Value;
        Assert.Equal(expected, ListensAt(config));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_remoting_of_the_app_comes_first(bool isBefore)
    {
        var builder = Builder();
        if (isBefore)
            builder.WithRemoting("0.0.0.0", 5000);
        builder.WithPaxos(Options);
        if (!isBefore)
            builder.WithRemoting("0.0.0.0", 5000);
        Assert.Equal("0.0.0.0:5000", ListensAt(builder.Configuration.Value));
    }

    [Fact]
    public void Akka_Cluster_may_be_added()
    {
        var builder = Builder().WithPaxos(Options).WithClustering();
        Assert.IsType<ProviderSelection.Cluster>(builder.ActorRefProvider.Value);
    }

    [Fact]
    public void Options_are_bound_from_the_configuration()
    {
        var configuration = Json("""
            { "Paxos": {
                "Node": "B", "DataDirectory": "data", "Bootstrap": true, "OperationTimeout": "00:00:03",
                "Members": { "A_1": "10.0.0.1:4053", "B": "10.0.0.2:4053" } } }
            """);
        var settings = SettingsOf(Builder().WithPaxos(options => configuration.GetSection("Paxos").Bind(options)));
        Assert.Equal("B data True", $"{settings.Node} {settings.DataDirectory} {settings.Bootstrap}");
        Assert.Equal(TimeSpan.FromSeconds(3), settings.OperationTimeout);
        Assert.Equal(["A_1", "B"], settings.Members.Keys.Select(id => id.ToString()));
        Assert.Equal("B", configuration.GetSection("Paxos").Get<PaxosOptions>()?.Node);
    }

    [Fact]
    public void All_settings_may_be_in_appsettings_json()
    {
        var configuration = Json("""
            { "Paxos": {
                "Node": "b", "Data-Dir": "data", "Bootstrap": true, "Log": { "Window": 7 },
                "Members": { "A": { "Address": "10.0.0.1:4053", "Roles": ["learner"] }, "b": { "Address": "10.0.0.2:4053" } } } }
            """);
        var builder = Builder().AddHocon(configuration, HoconAddMode.Prepend).WithPaxos(new PaxosOptions());
        var settings = SettingsOf(builder);
        Assert.Equal("b data True 7", $"{settings.Node} {settings.DataDirectory} {settings.Bootstrap} {settings.Log.Options.Window}");
        // AddHocon converts the names of members to lower case, because they are keys.
        Assert.Equal(["a", "b"], settings.Members.Keys.Select(id => id.ToString()));
        Assert.Equal("10.0.0.2:4053", ListensAt(builder.Configuration.Value));
    }

    [Fact]
    public void A_client_gets_its_own_settings_and_any_port()
    {
        var builder = Builder().WithPaxosClient(options =>
        {
            options.System = "orders";
            options.Contacts = ["10.0.0.1:4053", "10.0.0.2:4053"];
            options.OperationTimeout = TimeSpan.FromSeconds(1);
        });
        var client = builder.Configuration.Value.WithFallback(PaxosExtension.DefaultConfig()).GetConfig("paxos.client");
        Assert.Equal("orders", client.GetString("system"));
        Assert.Equal(["10.0.0.1:4053", "10.0.0.2:4053"], client.GetStringList("contacts"));
        Assert.Equal(TimeSpan.FromSeconds(1), client.GetTimeSpan("operation-timeout"));
        Assert.Equal(":0", ListensAt(builder.Configuration.Value));
    }

    [Fact]
    public void The_lease_has_all_its_settings()
    {
        var lease = LeaseOf(Builder().WithPaxosLease());
        Assert.Equal(typeof(Coordination.PaxosLease), Type.GetType(lease.GetString("lease-class")));
        Assert.Equal("3 15 5", Describe(lease));
    }

    [Fact]
    public void The_last_lease_option_wins_and_all_override_HOCON()
    {
        var builder = Builder()
            .AddHocon("akka.coordination.lease.paxos { heartbeat-interval = 4s, lease-operation-timeout = 6s }", HoconAddMode.Append)
            .WithPaxosLease(lease => lease.HeartbeatTimeout = TimeSpan.FromSeconds(20))
            .WithPaxosLease(new PaxosLeaseOption { HeartbeatTimeout = TimeSpan.FromSeconds(30) })
            .WithPaxosClient(_ => { });
        Assert.Equal("4 30 6", Describe(LeaseOf(builder)));
    }

    [Fact]
    public void The_split_brain_resolver_finds_the_lease()
    {
        var builder = Builder().WithPaxos(Options).WithClustering(new ClusterOptions
        {
            SplitBrainResolver = new LeaseMajorityOption { LeaseImplementation = new PaxosLeaseOption() },
        });
        var path = builder.Configuration.Value.GetString("akka.cluster.split-brain-resolver.lease-majority.lease-implementation");
        Assert.Equal("3 15 5", Describe(builder.Configuration.Value.GetConfig(path)));
    }

    private static AkkaConfigurationBuilder Builder() => new(new ServiceCollection(), "test");

    private static PaxosSettings SettingsOf(AkkaConfigurationBuilder builder) =>
        new(builder.Configuration.Value.WithFallback(PaxosExtension.DefaultConfig()).GetConfig("paxos"));

    private static Config LeaseOf(AkkaConfigurationBuilder builder) =>
        builder.Configuration.Value.GetConfig("akka.coordination.lease.paxos");

    // The times as the lease gets them from Akka.
    private static string Describe(Config lease)
    {
        var times = TimeoutSettings.Create(lease);
        return $"{times.HeartbeatInterval.TotalSeconds} {times.HeartbeatTimeout.TotalSeconds} {times.OperationTimeout.TotalSeconds}";
    }

    private static string ListensAt(Config config) =>
        $"{config.GetString("akka.remote.dot-netty.tcp.hostname")}:{config.GetInt("akka.remote.dot-netty.tcp.port")}";

    private static IConfiguration Json(string text) =>
        new ConfigurationBuilder().AddJsonStream(new MemoryStream(System.Text.Encoding.UTF8.GetBytes(text))).Build();
}
