using LinqToDB;
using Paxos.Actors.Storage;

namespace Paxos.Actors.Tests.Storage;

/// <summary>The journal of an app that does not set paxos.journal-plugin.</summary>
[Trait("Tier", "ci")]
public sealed class JournalChoiceSpec : IDisposable
{
    private const string Sql = JournalChoice.SqlSection;

    // AppNode names Akka.Persistence.Sql.
    private static readonly string Unset = $"paxos.journal-plugin = \"{PaxosExtension.DefaultConfig().GetString("paxos.journal-plugin")}\"";

    private readonly TemporaryDirectory directory = new();

    private string Data => directory["a"];

    private string Outside => $"Data Source={directory["outside.db"]}";

    public void Dispose() => directory.Dispose();

    [Theory]
    [InlineData("", SqliteJournal.Section, true)]
    [InlineData("paxos.journal { parallelism = 1, circuit-breaker.call-timeout = 10s }", SqliteJournal.Section, true)]
    [InlineData("akka.persistence.journal.plugin = akka.persistence.journal.inmem", SqliteJournal.Section, true)]
    [InlineData("paxos.journal.circuit-breaker.call-timeout = 60s", Sql, false)]
    [InlineData("paxos.journal.default.journal.table-name = votes", Sql, false)]
    public async Task A_new_node_uses_segments_unless_the_app_has_changed_the_SQL_plugin(string settings, string plugin, bool hasSegments)
    {
        Assert.Equal((null, plugin, hasSegments), await RunAsync($"{Unset}\n{settings}"));
        Assert.Equal(("on", plugin, hasSegments), await RunAsync($"{Unset}\n{settings}"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_connection_string_or_data_options_select_the_SQL_plugin(bool hasOptions)
    {
        var settings = $"{Unset}\n{AppNode.Sql(ProviderName.SQLiteMS, Outside)}";
        var options = new DataOptions().UseConnectionString(ProviderName.SQLiteMS, Outside);
        foreach (var expected in (string?[])[null, "on"])
            Assert.Equal(expected, (await (hasOptions ? RunAsync(Unset, options) : RunAsync(settings))).Before);
        Assert.Equal((true, false), (File.Exists(directory["outside.db"]), File.Exists(Path.Combine(Data, DataDirectory.JournalName))));

        Assert.Contains(DataDirectory.JournalName, await AppNode.RefusalAsync(Data, Unset), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(SpecJournal.Sql, false, SqliteJournal.Section)]
    [InlineData(SpecJournal.Sqlite, false, SqliteJournal.Section)]
    [InlineData(SpecJournal.Segments, false, SqliteJournal.Section)]
    [InlineData(SpecJournal.Sql, true, SqliteJournal.Section)]
    [InlineData(SpecJournal.Segments, true, SqliteJournal.Section)]
    public async Task An_existing_node_keeps_its_records_where_they_are(string journal, bool isHalfMade, string plugin)
    {
        await RunAsync(journal);
        if (isHalfMade)
        {
            var file = Path.Combine(Data, DataDirectory.IdentityName);
            var bytes = await File.ReadAllBytesAsync(file);
            var (identity, _) = IdentityFile.Decode(bytes)!.Value;
            await File.WriteAllBytesAsync(file, IdentityFile.Encode(identity, isFormed: false, IdentityFile.HasStore(bytes)));
        }

        Assert.Equal(("on", plugin, journal == SpecJournal.Segments), await RunAsync(Unset));
    }

    [Theory]
    [InlineData(SpecJournal.Sql, DataDirectory.JournalName)]
    [InlineData(SpecJournal.Sql, DataDirectory.IdentityName)]
    [InlineData(SpecJournal.Segments, DataDirectory.JournalName)]
    [InlineData(SpecJournal.Segments, DataDirectory.Segments)]
    public async Task A_node_that_has_lost_a_file_does_not_start_empty(string journal, string lost)
    {
        await RunAsync(journal);
        Directory.Move(Path.Combine(Data, lost), directory["lost"]);

        Assert.Contains(lost, await AppNode.RefusalAsync(Data, Unset), StringComparison.Ordinal);
    }

    private async Task<(string? Before, string Plugin, bool HasSegments)> RunAsync(string settings, DataOptions? options = null)
    {
        await using var node = await AppNode.StartAsync(Data, settings, options);
        var lamp = node.Paxos.Register<string>("lamp");
        var before = await lamp.ReadAsync();
        await lamp.WriteAsync("on");
        return (before?.Value, node.Paxos.Journal.Plugin, Directory.Exists(Path.Combine(Data, DataDirectory.Segments)));
    }
}
