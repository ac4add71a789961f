using LinqToDB;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Offline;
using Paxos.Actors.Storage;
using Paxos.MariaDb;

namespace Paxos.Actors.Tests;

/// <summary>A server that loses commits in a crash. These specs run in real time, because the server does.</summary>
[Trait("Tier", "nightly")]
public sealed class LossyMariaDbSpec(MariaDbServer server) : IClassFixture<MariaDbServer>, IAsyncLifetime, IDisposable
{
    private const string Flush = "SET GLOBAL innodb_flush_log_at_trx_commit = ";
    private const string Trust = "\npaxos.journal.trust-storage = on";

    private readonly TemporaryDirectory directory = new();
    private readonly string database = $"d{Guid.NewGuid():N}";

    private string Settings => AppNode.Sql(MariaDbServer.Provider, server.ConnectionString(database));

    public async Task InitializeAsync()
    {
        await server.RunAsync($"CREATE DATABASE {database}");
        // Otherwise the key would be too long for MyISAM.
        await RunAsync($"{MariaDbSpec.TableOfManual} ALTER TABLE journal MODIFY persistence_id varchar(255) COLLATE ascii_bin");
    }

    public Task DisposeAsync() => server.RunAsync($"{Flush}1, sql_mode = DEFAULT");

    public void Dispose() => directory.Dispose();

    [Theory]
    [InlineData(Flush + "0", Flush + "1", "settings")]
    [InlineData(Flush + "2", Flush + "1", "options")]
    [InlineData(Flush + "0", Flush + "1", "trust")]
    [InlineData("ALTER TABLE journal ENGINE = MyISAM", null, "trust")]
    [InlineData("SET GLOBAL sql_mode = ''; ALTER TABLE journal MODIFY message blob", null, "settings")]
    public async Task A_node_acknowledges_nothing_and_does_not_start_until_the_cure(string fault, string? cure, string setup)
    {
        var options = setup is "options"
            ? new DataOptions().UseConnectionString(MariaDbServer.Provider, server.ConnectionString(database))
            : null;
        var settings = $"paxos.operation-timeout = 3s\n{(options is null ? Settings : "paxos.journal.auto-initialize = off")}"
            + (setup is "trust" ? Trust : "");
        await using (var node = await AppNode.StartAsync(directory["a"], settings, options))
        {
            await RunAsync(fault);
            await node.HasNoticeAsync("is not durable");
            Assert.False(node.Paxos.Status.IsReady);
            var records = node.Paxos.Journal.Ends!.All;
            await Assert.ThrowsAnyAsync<PaxosException>(() => node.Paxos.Register<string>("lamp").WriteAsync("on"));
            await Assert.ThrowsAnyAsync<PaxosException>(() => node.Paxos.DecideAsync("color", "blue"));
            Assert.Equal(records, node.Paxos.Journal.Ends.All);

            cure ??= node.Paxos.Journal.WhyNoWrites!.Split("Run: ")[1];
            await RunAsync(cure);

            await StorageFaults.DecidesAndWritesAsync(node.Paxos);
            await Eventually.HoldsAsync(() => node.Paxos.Status.IsReady, () => $"{node.Paxos.Status}");
        }

        await RunAsync(fault);
        Assert.Contains("is not durable", await AppNode.RefusalAsync(directory["a"], settings, options));
        await RunAsync(cure);
        await using var restarted = await AppNode.StartAsync(directory["a"], settings, options);
        Assert.Equal("blue", await restarted.Paxos.DecideAsync("color", "red"));
    }

    [Fact]
    public async Task A_journal_can_be_moved_out_of_such_a_server_but_not_into_it()
    {
        await using (var node = await AppNode.StartAsync(directory["a"], Settings))
            await node.Paxos.DecideAsync("color", "blue");
        await RunAsync(Flush + "2");

        Assert.NotNull(Move(Settings).ToFile());
        Assert.Contains("is not durable", Assert.Throws<PaxosConfigurationException>(() => Move(Settings).ToDatabase()).Message);

        await using (var moved = await AppNode.StartAsync(directory["a"], ""))
            Assert.Equal("blue", await moved.Paxos.DecideAsync("color", "red"));
        Assert.NotNull(Move(Settings + Trust).ToDatabase());

        DatabaseMove Move(Akka.Configuration.Config settings) => new(directory["a"], JournalDatabase.Of(
            new PluginSection("paxos.journal", settings.WithFallback(PaxosExtension.DefaultConfig()).GetConfig("paxos.journal")))!);
    }

    [Fact]
    public async Task Semisynchronous_replication_that_has_fallen_back_is_a_notice()
    {
        string[] plugin = MariaDbServer.Provider.StartsWith("MariaDB", StringComparison.Ordinal)
            ? []
            : ["--plugin-load-add=semisync_source.so"];
        var setting = plugin is [] ? "rpl_semi_sync_master" : "rpl_semi_sync_source";
        using var own = new MariaDbServer { Options = ["--log-bin=log", "--server-id=1", "--sync-binlog=1", .. plugin] };
        await own.InitializeAsync();
        try
        {
            await own.RunAsync($"CREATE DATABASE {database}");
            await using var node = await AppNode.StartAsync(
                directory["a"], AppNode.Sql(MariaDbServer.Provider, own.ConnectionString(database)));
            Assert.Empty(node.Notices);

            await own.RunAsync($"SET GLOBAL {setting}_timeout = 1, {setting}_enabled = ON");
            await node.Paxos.Register<string>("lamp").WriteAsync("on");

            await node.HasNoticeAsync("has fallen back");
            await own.RunAsync($"SET GLOBAL {setting}_enabled = OFF");
            await node.HasNoNoticeAsync();
        }
        finally
        {
            await own.DisposeAsync();
        }
    }

    private Task RunAsync(string sql) => server.RunAsync(sql, database);
}
