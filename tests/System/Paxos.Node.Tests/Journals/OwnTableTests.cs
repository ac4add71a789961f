using Npgsql;
using Paxos.Actors.Offline;
using Paxos.Node.Tests.Processes;
using Paxos.Postgres;

namespace Paxos.Node.Tests.Journals;

/// <summary>Follows the section "A table of its own" of the manual, with its file of settings.</summary>
[Collection(OneClusterAtATime.Name)]
[Trait("Tier", "nightly")]
public sealed class OwnTableTests : IAsyncLifetime
{
    private readonly ProcessCluster cluster = new();
    private PostgresServer server = null!;

    private string Config => cluster.DataOf("database.conf");

    public async Task InitializeAsync() => server = await PostgresServer.StartedAsync();

    public Task DisposeAsync() => cluster.DisposeAsync();

    [Fact]
    public async Task An_existing_node_keeps_the_table_of_the_app_and_warns_until_its_journal_is_moved()
    {
        var page = await File.ReadAllTextAsync(Path.Combine(Repository.Root, "docs", "operations", "journal.md"));
        var settings = page.Split("```hocon\n")[1].Split("```")[0].Replace(
            "Host=127.0.0.1;Database=paxos_a;Username=paxos;Password=change-me",
            server.ConnectionString("postgres"),
            StringComparison.Ordinal);
        var shared = cluster.DataOf("shared.conf");
        await File.WriteAllTextAsync(Config, settings);
        await File.WriteAllTextAsync(shared, settings.Replace("own-table = on", "", StringComparison.Ordinal));
        cluster.SettingsOf = node => node is "c" ? shared : Config;
        await cluster.InitializeAsync();
        // Only a and c get the decision and the write, and a stays down at the end.
        await cluster.KillAsync("b");
        await ProcessCluster.RunAsync(cluster.Endpoint("c"), "decide", "color", "blue");
        await ProcessCluster.RunAsync(cluster.Endpoint("c"), "set", "lamp", "on");
        await cluster.KillAsync("a", "c");
        await server.RunAsync("postgres", "INSERT INTO journal (persistence_id, sequence_number) VALUES ('order-1', 1)");

        cluster.SettingsOf = _ => Config;
        cluster.Start("c");
        await cluster["c"].WaitForLineAsync("recovered:");
        Assert.Contains("such as those of order-1", cluster["c"].Printed);
        await cluster.KillAsync("c");
        Assert.StartsWith("Moved", await PaxosAsync("journal", "move", cluster.DataOf("c"), "--to", "sqlite"));
        var absent = cluster.DataOf("absent.conf");
        await File.WriteAllTextAsync(absent, settings.Replace("Database=postgres", "Database=absent", StringComparison.Ordinal));
        var refused = await CommandLineRun.Of("journal", "move", cluster.DataOf("c"), "--to", "database", "--config", absent);
        Assert.Contains("cannot be used", refused.Error);
        Assert.False(File.Exists(Path.Combine(cluster.DataOf("c"), "own-table")));
        Assert.StartsWith("Moved", await PaxosAsync("journal", "move", cluster.DataOf("c"), "--to", "database"));
        cluster.Start("b", "c");
        await cluster.ReadyAsync("b", "c");
        var incarnation = JournalMove.OwnerOf(cluster.DataOf("c")).Incarnation;
        Assert.Contains($"{incarnation}", await ProcessCluster.RunAsync(cluster.Endpoint("c"), "members", "--json"));
        await server.RunAsync("postgres", $"DELETE FROM journal WHERE persistence_id LIKE 'paxos/%/{incarnation}/%'");

        Assert.Equal("blue", await ProcessCluster.RunAsync(cluster.Endpoint("c"), "decide", "color", "red"));
        Assert.Equal("on", await ProcessCluster.RunAsync(cluster.Endpoint("c"), "get", "lamp"));
        Assert.False((await cluster.StatusAsync("c")).TryGetProperty("notices", out _));
        Assert.Equal(1L, await CountAsync("journal"));
        foreach (var node in (string[])["a", "c"])
            Assert.NotEqual(0L, await CountAsync($"paxos_journal_{node}"));
        Assert.Contains("nothing is damaged", await PaxosAsync("doctor", cluster.DataOf("a")));
    }

    private async Task<string> PaxosAsync(params string[] command)
    {
        var run = await CommandLineRun.Of([.. command, "--config", Config]);
        Assert.True(run.ExitCode == 0, run.Output + run.Error);
        return run.Output;
    }

    private async Task<object?> CountAsync(string table)
    {
        await using var source = NpgsqlDataSource.Create(server.ConnectionString("postgres"));
        await using var command = source.CreateCommand($"SELECT count(*) FROM {table}");
        return await command.ExecuteScalarAsync();
    }
}
