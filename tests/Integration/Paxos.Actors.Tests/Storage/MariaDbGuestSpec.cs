using System.Collections.Concurrent;
using System.Data.Common;
using System.Diagnostics;
using Akka.Configuration;
using Akka.Persistence.Sql.Journal;
using LinqToDB;
using LinqToDB.Data;
using LinqToDB.Interceptors;
using MySqlConnector;
using Paxos.MariaDb;

namespace Paxos.Actors.Tests;

/// <summary>A node shares a server with its app. These specs run in real time, because the server does.</summary>
[Trait("Tier", "ci")]
public sealed class MariaDbGuestSpec(MariaDbServer server) : IClassFixture<MariaDbServer>, IAsyncLifetime, IDisposable
{
    private static readonly byte[] AllBytes = [.. Enumerable.Range(0, 256).Select(value => (byte)value)];

    private readonly TemporaryDirectory directory = new();
    private readonly string database = $"d{Guid.NewGuid():N}";

    public static TheoryData<string, string?, bool> ServerOptions
    {
        get
        {
            var rows = new TheoryData<string, string?, bool>
            {
                { "--innodb-flush-method=nosync", "innodb_flush_method = O_DIRECT", true },
                { "--innodb-flush-method=littlesync", "innodb_flush_method = O_DIRECT", true },
                { "--innodb-flush-method=O_DIRECT_NO_FSYNC", "innodb_flush_method = O_DIRECT", false },
                { "--innodb-doublewrite=0", "innodb_doublewrite = ON", false },
                { "--innodb-doublewrite=false", "innodb_doublewrite = ON", false },
                { "--log-bin=log --server-id=1 --sync-binlog=0", "sync_binlog = 1", true },
                { "--log-bin=log --server-id=1 --sync-binlog=0 --innodb-flush-log-at-trx-commit=2", "commit = 1. Set sync_binlog", true },
            };
            if (IsMariaDb)
            {
                rows.Add("--innodb-force-recovery=1", "innodb_force_recovery = 0", false);
                rows.Add("--log-bin=log --server-id=1 --sync-binlog=0 --innodb-flush-log-at-trx-commit=3", null, false);
            }
            return rows;
        }
    }

    private static bool IsMariaDb => MariaDbServer.Provider.StartsWith("MariaDB", StringComparison.Ordinal);

    private string Connection => server.ConnectionString(database);

    public async Task InitializeAsync()
    {
        await server.RunAsync($"CREATE DATABASE {database}");
        await server.RunAsync(MariaDbSpec.TableOfManual, database);
    }

    public Task DisposeAsync() => server.RunAsync("SET GLOBAL sql_mode = DEFAULT, max_allowed_packet = 16777216");

    public void Dispose() => directory.Dispose();

    [Theory]
    [InlineData("settings", "")]
    [InlineData("settings", ";Application Name=shop;ConnectionLifeTime=600")]
    [InlineData("options", "")]
    [InlineData("unknown", "")]
    public async Task A_node_writes_while_the_app_uses_its_whole_pool_and_leaves_that_session_as_it_was(string setup, string more)
    {
        const string Session = "SELECT CONCAT(CONNECTION_ID(), ' ', @@wait_timeout, ' ', @@sql_mode)";
        var connection = $"{Connection};Maximum Pool Size=1;Connection Reset=false{more}";
        await using var ofApp = new MySqlConnection(connection);
        await using var ask = new MySqlCommand(Session, ofApp);
        await ofApp.OpenAsync();
        var before = await ask.ExecuteScalarAsync();

        await using var node = await StartAsync(setup, connection);

        Assert.Equal("blue", await node.Paxos.DecideAsync("color", "blue"));
        await ofApp.CloseAsync();
        await ofApp.OpenAsync();
        Assert.Equal(before, await ask.ExecuteScalarAsync());
    }

    [Theory]
    [InlineData("settings", "")]
    [InlineData("settings", ";NoBackslashEscapes=true")]
    [InlineData("plugin's class", "")]
    [InlineData("options", "")]
    [InlineData("factory", "")]
    public async Task All_bytes_survive_a_restart_although_the_mode_of_escaping_changes(string setup, string more)
    {
        string[] modes = ["NO_BACKSLASH_ESCAPES", "", "ANSI,NO_BACKSLASH_ESCAPES"];
        var keys = modes.ToDictionary(mode => mode, mode => Enumerable.Range(0, 8).Select(key => $"{mode.Length}-{key}").ToList());
        await server.RunAsync($"SET GLOBAL sql_mode = '{modes[0]}'");
        await using (var node = await StartAsync(setup, Connection + more))
        {
            foreach (var mode in modes)
            {
                // The driver resets a pooled session to the server's mode.
                await server.RunAsync($"SET GLOBAL sql_mode = '{mode}'");
                await Task.WhenAll(keys[mode].Select(key => node.Paxos.Registers.WriteAsync(key, AllBytes)));
            }
        }

        await using var restarted = await StartAsync(setup, Connection + more);

        foreach (var key in keys.Values.SelectMany(each => each))
            Assert.Equal(AllBytes, (await restarted.Paxos.Registers.ReadAsync(key))!.Value.ToArray());
    }

    [Fact]
    [Trait("Tier", "nightly")]
    public async Task A_record_that_fits_into_a_small_packet_only_without_Base64_is_stored()
    {
        // Only an existing node starts with such a limit.
        await (await StartAsync("settings", Connection)).DisposeAsync();
        await server.RunAsync("SET GLOBAL max_allowed_packet = 1310720");
        byte[] value = [.. AllBytes, .. Enumerable.Repeat((byte)'x', 1_000_000)];
        await using (var node = await StartAsync("settings", Connection))
        {
            await node.HasNoticeAsync("max_allowed_packet");
            await node.Paxos.Registers.WriteAsync("large", value);
        }

        await using var restarted = await StartAsync("settings", Connection);

        Assert.Equal(value, (await restarted.Paxos.Registers.ReadAsync("large"))!.Value.ToArray());
    }

    [Fact]
    public async Task A_node_writes_nothing_as_long_as_its_connections_change_bytes()
    {
        var damage = new Damage();
        var options = new DataOptions().UseConnectionString(MariaDbServer.Provider, Connection).UseInterceptor(damage);

        var starting = AppNode.StartAsync(directory["a"], "paxos.journal.auto-initialize = off", options);
        await Eventually.HoldsAsync(() => damage.Times >= 2, () => "the node has not tried twice");

        await using var connection = new MySqlConnection(Connection);
        await connection.OpenAsync();
        await using var count = new MySqlCommand("SELECT COUNT(*) FROM journal", connection);
        var (rows, hasStarted) = (await count.ExecuteScalarAsync(), starting.IsCompleted);
        damage.IsOn = false;
        await using var node = await starting;
        Assert.Equal((0L, false), (rows, hasStarted));
        Assert.Equal("blue", await node.Paxos.DecideAsync("color", "blue"));
    }

    [Fact]
    [Trait("Tier", "nightly")]
    public async Task A_subclass_of_the_plugin_does_not_store_other_bytes_in_silence()
    {
        await server.RunAsync("SET GLOBAL sql_mode = 'NO_BACKSLASH_ESCAPES'");
        var refusal = await Assert.ThrowsAnyAsync<Exception>(() => StartAsync("subclass", Connection));
        Assert.Contains("stores other bytes", $"{refusal}");

        await using var node = await StartAsync("subclass", $"{Connection};NoBackslashEscapes=true");
        await node.HasNoNoticeAsync();
        await server.RunAsync("SET GLOBAL sql_mode = ''");
        await node.HasNoticeAsync("stores other bytes");
    }

    [Theory]
    [InlineData(20, true)]
    [InlineData(21, false)]
    [Trait("Tier", "nightly")]
    public async Task The_advice_for_a_limit_without_room_counts_the_pool_of_the_app(int limit, bool warns)
    {
        using var own = new MariaDbServer { HasUsers = true };
        await own.InitializeAsync();
        try
        {
            await own.RunAsync(
                $"CREATE DATABASE {database}; CREATE USER app WITH MAX_USER_CONNECTIONS {limit}; GRANT ALL ON {database}.* TO app");
            var text = new MySqlConnectionStringBuilder(own.ConnectionString(database)) { UserID = "app", MaximumPoolSize = 20 };
            await using var node = await StartAsync("settings", text.ConnectionString);
            Assert.Equal(warns, node.Notices.Any(notice => notice.Contains("sum of all pools", StringComparison.Ordinal)));
        }
        finally
        {
            await own.DisposeAsync();
        }
    }

    [Fact]
    public async Task The_warning_of_small_packets_ends_with_its_remedy_and_large_values_are_written()
    {
        await (await StartAsync("settings", Connection)).DisposeAsync();
        await server.RunAsync("SET GLOBAL max_allowed_packet = 65536");
        // With another string, the node has no pooled session from before.
        await using var node = await StartAsync("settings", $"{Connection};Connection Reset=false");

        await server.RunAsync(Assert.Single(node.Notices).Split("Run: ")[1]);

        await node.HasNoNoticeAsync();
        await node.Paxos.Registers.WriteAsync("large", new byte[200_000]);
    }

    [Theory]
    [MemberData(nameof(ServerOptions))]
    [Trait("Tier", "nightly")]
    public async Task A_node_refuses_or_warns_if_the_options_of_its_server_give_up_durability(
        string options, string? remedy, bool isRefused)
    {
        List<string> commandLine = [];
        using var own = new MariaDbServer { Options = commandLine };
        await own.InitializeAsync();
        try
        {
            // In a recovery mode, a server cannot create its files.
            await own.DisposeAsync();
            commandLine.AddRange(options.Split(' '));
            await own.InitializeAsync();
            await own.RunAsync($"CREATE DATABASE {database}");
            var settings = AppNode.Sql(MariaDbServer.Provider, own.ConnectionString(database));
            IReadOnlyList<string> said;
            await using (var node = isRefused ? null : await AppNode.StartAsync(directory["a"], settings))
                said = node?.Notices ?? [await AppNode.RefusalAsync(directory["a"], settings)];
            if (remedy is null)
                Assert.Empty(said);
            else
                Assert.Contains(remedy, Assert.Single(said));

            await using var trusting = await AppNode.StartAsync(directory["a"], $"{settings}\npaxos.journal.trust-storage = on");
            Assert.Equal(said.Where(text => !text.Contains("paxos.journal.trust-storage", StringComparison.Ordinal)), trusting.Notices);
        }
        finally
        {
            await own.DisposeAsync();
        }
    }

    [Fact]
    [Trait("Tier", "nightly")]
    public async Task A_node_starts_and_warns_if_a_view_hides_the_engine_of_its_table()
    {
        await (await StartAsync("settings", Connection)).DisposeAsync();
        await server.RunAsync("RENAME TABLE journal TO hidden; CREATE VIEW journal AS SELECT * FROM hidden", database);

        await using var node = await StartAsync("settings", Connection);

        await node.HasNoticeAsync("is a view");
        Assert.StartsWith("unknown", node.Answers);
        Assert.Equal("blue", await node.Paxos.DecideAsync("color", "blue"));
    }

    [Fact]
    public async Task A_setting_of_this_kind_of_server_is_in_the_status_until_it_is_durable_again()
    {
        var (change, remedy, words) = IsMariaDb
            ? ("SET GLOBAL sync_frm = OFF", "SET GLOBAL sync_frm = ON", "sync_frm = ON")
            : ("ALTER INSTANCE DISABLE INNODB REDO_LOG", "ALTER INSTANCE ENABLE INNODB REDO_LOG", "ENABLE INNODB REDO_LOG");
        await using var node = await StartAsync("settings", Connection);

        await server.RunAsync(change);
        await node.HasNoticeAsync(words);
        await server.RunAsync(remedy);

        await node.HasNoNoticeAsync();
    }

    [Fact]
    public async Task The_queries_of_an_idle_node_have_a_parent_that_is_not_sampled()
    {
        await using var node = await StartAsync("settings", Connection);
        await node.Paxos.Registers.WriteAsync("lamp", AllBytes);
        ConcurrentQueue<(string Sql, bool IsTraced)> spans = [];
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == "MySqlConnector",
            Sample = (ref _) => ActivitySamplingResult.AllData,
            ActivityStopped = span =>
            {
                if (span.TagObjects.Any(tag => Equals(tag.Value, database)) && span.GetTagItem("db.query.text") is string sql)
                    spans.Enqueue((sql, span.Parent is not { Recorded: false }));
            },
        };
        ActivitySource.AddActivityListener(listener);

        // The first is a query of the check, and the second one of the audit.
        foreach (var words in (string[])["@@read_only", "MAX(`"])
        {
            await Eventually.HoldsAsync(
                () => spans.Any(span => span.Sql.Contains(words, StringComparison.Ordinal) && !span.Sql.Contains("MIN(") && !span.IsTraced),
                () => string.Join('\n', spans));
        }
    }

    private Task<AppNode> StartAsync(string setup, string connection)
    {
        const string Existing = "paxos.journal.auto-initialize = off";
        var (data, provider) = (directory["a"], MariaDbServer.Provider);
        var options = new DataOptions().UseConnectionString(provider, connection);
        return setup switch
        {
            "settings" => AppNode.StartAsync(data, AppNode.Sql(provider, connection)),
            "plugin's class" => AppNode.StartAsync(data, $"""
                {AppNode.Sql(provider, connection)}
                paxos.journal.class = "Akka.Persistence.Sql.Journal.SqlWriteJournal, Akka.Persistence.Sql"
                """),
            "subclass" => AppNode.StartAsync(data, $"""
                {AppNode.Sql(provider, connection)}
                paxos.journal.class = "{typeof(JournalOfApp).AssemblyQualifiedName}"
                """),
            "unknown" => AppNode.StartAsync(data, $"{AppNode.Sql(UnknownProvider.Name, connection)}\n{Existing}"),
            "options" => AppNode.StartAsync(data, Existing, options),
            _ => AppNode.StartAsync(data, Existing, options
                .UseConnectionFactory(DataConnection.GetDataProvider(provider, connection)!, _ => new MySqlConnection(connection))
                .UseProvider(provider)),
        };
    }

    public sealed class JournalOfApp(Config section) : SqlWriteJournal(section);

    /// <summary>Stands for a driver or a proxy that drops each zero byte.</summary>
    private sealed class Damage : CommandInterceptor
    {
        private int times;

        public bool IsOn { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); } = true;

        public int Times => Volatile.Read(ref times);

        public override DbCommand CommandInitialized(CommandEventData eventData, DbCommand command)
        {
            foreach (DbParameter parameter in command.Parameters)
            {
                if (IsOn && parameter.Value is byte[] bytes)
                {
                    parameter.Value = bytes.Where(each => each != 0).ToArray();
                    Interlocked.Increment(ref times);
                }
            }
            return command;
        }
    }
}
