using Paxos.Actors.Exceptions;
using Paxos.Actors.Monitoring;
using Paxos.Actors.Registers;
using Paxos.MariaDb;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

/// <summary>A node in an app, with its journal in MariaDB. These specs run in real time, because the server does.</summary>
[Trait("Tier", "ci")]
public sealed class MariaDbSpec(MariaDbServer server) : IClassFixture<MariaDbServer>, IAsyncLifetime
{
    private readonly string database = $"d{Guid.NewGuid():N}";
    private readonly PaxosCluster cluster = PaxosCluster.Create(nodes: 1, "paxos.leases = off\npaxos.operation-timeout = 60s");

    public static string TableOfManual =>
        File.ReadAllText(Path.Combine(Repository.Root, "docs", "operations", "journal.md")).Split("```sql\n")[^1].Split("```")[0];

    private IRegister<string> Lamp => cluster["a"].Register<string>("lamp");

    public Task InitializeAsync() => server.RunAsync($"CREATE DATABASE {database}");

    public async Task DisposeAsync() => await cluster.DisposeAsync();

    [Theory]
    [InlineData(null)]
    [InlineData("MySqlConnector")]
    public async Task A_new_node_creates_a_table_that_takes_many_of_the_largest_values_at_once(string? provider)
    {
        await StartAsync(provider);
        // The driver escapes these bytes, which doubles them.
        var value = new byte[IRegisterStore.MaxValueBytes];
        Array.Fill(value, (byte)'\'');
        await Task.WhenAll(Enumerable.Range(0, 12).Select(key => cluster["a"].Registers.WriteAsync($"{key}", value)));

        await cluster.CrashAsync("a");
        await StartAsync(provider);
        Assert.Equal(value, (await cluster["a"].Registers.ReadAsync("11"))!.Value.ToArray());
        Assert.Empty(cluster["a"].Status.Notices);
    }

    [Theory]
    [InlineData("ALTER TABLE journal MODIFY message blob", "cannot hold all values of message")]
    [InlineData("ALTER TABLE journal MODIFY persistence_id varchar(100)", "cannot hold all values of persistence_id")]
    [InlineData("ALTER TABLE journal MODIFY sequence_number int", "cannot hold all values of sequence_number")]
    [InlineData("ALTER TABLE journal DROP KEY journal_uq", "lacks the unique key")]
    [InlineData("SET GLOBAL max_allowed_packet = 1048576", "refuses large records")]
    public async Task An_unfit_table_warns_an_existing_node_and_stops_a_new_one_until_the_advice_is_followed(string change, string fault)
    {
        await StartAsync();
        await cluster.CrashAsync("a");
        await RunAsync(change);
        await StartAsync();
        Assert.Contains(fault, Assert.Single(cluster["a"].Status.Notices));

        await cluster.CrashAsync("a");
        Directory.Delete(cluster.DirectoryOf("a"), recursive: true);
        await RunAsync("DELETE FROM journal");
        var refused = await Assert.ThrowsAsync<PaxosConfigurationException>(() => StartAsync());
        Assert.Contains(fault, refused.Message);
        await cluster.CrashAsync("a");

        await RunAsync(refused.Message.Split("Run: ")[1]);
        await StartAsync();
        Assert.Empty(cluster["a"].Status.Notices);
    }

    [Fact]
    public async Task A_read_only_server_is_in_the_status_until_it_takes_writes()
    {
        await StartAsync();
        await cluster.CrashAsync("a");
        await RunAsync("SET GLOBAL read_only = 1");
        await StartAsync();
        var notices = cluster["a"].Status.Notices;
        await RunAsync("SET GLOBAL read_only = 0");

        Assert.Contains("is read-only", Assert.Single(notices));
        await cluster.UntilAsync(() => cluster["a"].Status.Notices.Count == 0, "the notice is gone");
    }

    [Theory]
    [InlineData("MySql.8.0")]
    [InlineData("MariaDB.10")]
    public async Task A_provider_without_a_driver_in_its_name_uses_MySqlConnector(string provider)
    {
        await StartAsync(provider);
        await Lamp.WriteAsync("on");
        Assert.Empty(cluster["a"].Status.Notices);
    }

    [Fact]
    public async Task The_table_of_the_manual_is_fit()
    {
        await RunAsync(TableOfManual);
        await StartAsync();
        Assert.Empty(cluster["a"].Status.Notices);
    }

    [Fact]
    public async Task An_existing_node_waits_for_its_database()
    {
        await StartAsync();
        await Lamp.WriteAsync("on");
        await cluster.CrashAsync("a");
        await server.DisposeAsync();

        var node = cluster.Start("a", server.Settings(database));
        var (notices, whyNoWrites) = (node.Status.Notices, node.Journal.WhyNoWrites);
        await server.InitializeAsync();

        Assert.Contains("was unavailable when the node started", Assert.Single(notices));
        Assert.NotNull(whyNoWrites);
        await cluster.ReadyAsync();
        await cluster.UntilAsync(() => node.Status.Notices.Count == 0, "the database is checked");
        Assert.Equal("on", (await Lamp.ReadAsync())?.Value);
    }

    [Fact]
    public async Task A_node_stops_if_its_database_goes_back_in_time_and_stays_refused()
    {
        await StartAsync();
        await RunAsync("CREATE TABLE lagging LIKE journal; INSERT INTO lagging SELECT * FROM journal");
        await Lamp.WriteAsync("on");
        await RunAsync("RENAME TABLE journal TO newest, lagging TO journal");

        await cluster.UntilAsync(() => cluster["a"].Status.State == NodeState.Failed, "a has stopped");
        Assert.Contains("older copy", cluster["a"].Status.Reason);
        await cluster.CrashAsync("a");
        cluster.Start("a", server.Settings(database));
        await cluster.UntilAsync(() => cluster["a"].Status.State is NodeState.Refused, "a is refused");
    }

    private Task RunAsync(string sql) => server.RunAsync(sql, database);

    private Task StartAsync(string? provider = null)
    {
        cluster.Start("a", server.Settings(database, provider));
        return cluster.ReadyAsync();
    }
}
