using System.Text.RegularExpressions;
using Paxos.Actors.Offline;
using Paxos.Actors.Storage;
using Paxos.MariaDb;
using Paxos.Node.Tests.Processes;
using Paxos.Postgres;

namespace Paxos.Node.Tests.Journals;

/// <summary>
/// Node c meets each kind of loss with each journal. The folder LostRecords has its state, its exit code and its message, because scripts
/// and the manual rely on them. PAXOS_REWRITE=1 writes these files again.
/// </summary>
[Collection(OneClusterAtATime.Name)]
public sealed class LostRecordsTests(MariaDbServer mariaDb) : IClassFixture<MariaDbServer>, IAsyncLifetime
{
    private const string Older = "older";
    private const string Newest = "newest";

    // These parts of a message differ between runs.
    private static readonly (string Pattern, string Name)[] Variables =
    [
        (@"(tcp://)?127\.0\.0\.1\S*", "DATABASE"), (@"paxos/paxos/[^\s,.]+", "ROLE"), (@"\b[0-9a-f]{32}\b", "INCARNATION"),
        ("\"?s[0-9a-f]{32}\"?", "SCHEMA"), ("Node [ab] ", "Node PEER "), (@"\b[0-9]+\b", "N"),
    ];

    private readonly ProcessCluster cluster = new();
    private readonly List<string> table = [];
    private IJournalPlace place = null!;
    private ulong decisions;

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => cluster.DisposeAsync();

    [Fact]
    [Trait("Tier", "ci")]
    public Task A_node_on_segments_reports_each_loss_as_recorded() => A_node_reports_each_loss_as_recorded("segments");

    [Theory]
    [InlineData("sqlite")]
    [InlineData("sql")]
    [InlineData("outside")]
    [InlineData("postgres")]
    [InlineData("mariadb")]
    [Trait("Tier", "nightly")]
    public async Task A_node_reports_each_loss_as_recorded(string journal)
    {
        place = journal switch
        {
            "segments" => new InDirectory(cluster, SpecJournal.Segments),
            "sqlite" => new InDirectory(cluster, SpecJournal.Sqlite),
            "sql" => new InDirectory(cluster, SpecJournal.Sql),
            "outside" => new InOutsideFile(cluster),
            "postgres" => new InPostgres(await PostgresServer.StartedAsync()),
            _ => new InMariaDb(mariaDb),
        };
        await MakeCopiesAsync();

        await PutBackAsync(directory: Older, journal: Older);
        await RecordStartAsync("an older machine, beside running peers");
        await cluster.KillAsync("a", "b");
        await RecordStartAsync("the same machine again, alone");
        foreach (var (loss, copy) in ((string, string?)[])[("an older", Older), ("an empty", null), ("another node's", "of-b")])
        {
            await PutBackAsync(directory: Newest, journal: copy);
            await RecordStartAsync($"{loss} journal");
        }
        await PutBackAsync(directory: Newest, journal: Newest);
        PutBackOlderStore();
        await RecordStartAsync("an older store of decisions");
        await PutBackAsync(directory: Older, journal: Older);
        await StartAsync("a", "b");
        await RecordStartAsync("an older machine, beside restarted peers");
        await PutBackAsync(directory: Newest, journal: Newest);
        await StartAsync("c");
        await DecideAsync();
        await place.PutBackAsync("c", Older);
        await RecordAsync("an older journal, under the running node", cluster["c"]);

        var file = Path.Combine(Repository.Root, "tests/System/Paxos.Node.Tests/Journals/LostRecords", $"{journal}.txt");
        if (Environment.GetEnvironmentVariable("PAXOS_REWRITE") is not null)
            await File.WriteAllLinesAsync(file, table);
        Assert.Equal(await File.ReadAllTextAsync(file), string.Concat(table.Select(line => $"{line}\n")));
    }

    // Afterwards, a and b run, and know the newest state of c, which is down.
    private async Task MakeCopiesAsync()
    {
        cluster.SettingsOf = node => cluster.DataOf($"{node}.conf");
        foreach (var node in cluster.Ids)
            await File.WriteAllTextAsync(cluster.SettingsOf(node), await place.CreateAsync(node));
        await cluster.InitializeAsync();
        await cluster.KillAsync("b");
        await place.SaveAsync("b", "of-b");
        await StartAsync("b");
        await DecideAsync();
        await SaveAsync(Older);
        await StartAsync("c");
        await DecideAsync();
        await SaveAsync(Newest);
    }

    private Task StartAsync(params string[] nodes)
    {
        cluster.Start(nodes);
        return cluster.ReadyAsync(nodes);
    }

    private async Task DecideAsync()
    {
        for (var i = 0; i < 5; i++)
        {
            await ProcessCluster.RunAsync(cluster.Endpoint("c"), "set", "key", "value");
            await ProcessCluster.RunAsync(cluster.Endpoint("c"), "decide", $"name/{decisions++}", "value");
        }
        await Eventually.HoldsAsync(
            () => Task.FromResult(CopiedFromC("a") == decisions && CopiedFromC("b") == decisions),
            () => "a and b have not copied c's rows");
    }

    private ulong CopiedFromC(string node)
    {
        var store = SqliteFiles.Connect(Path.Combine(cluster.DataOf(node), DataDirectory.StoreName));
        using var tables = new ChosenTables(store, JournalMove.OwnerOf(cluster.DataOf(node)).Incarnation);
        return tables.ReadState().State.CursorOf(JournalMove.OwnerOf(cluster.DataOf("c")).Member);
    }

    private async Task SaveAsync(string copy)
    {
        await cluster.KillAsync("c");
        Folders.Copy(cluster.DataOf("c"), cluster.DataOf($"{copy}-directory"));
        await place.SaveAsync("c", copy);
    }

    private Task PutBackAsync(string directory, string? journal)
    {
        Directory.Delete(cluster.DataOf("c"), recursive: true);
        Folders.Copy(cluster.DataOf($"{directory}-directory"), cluster.DataOf("c"));
        return place.PutBackAsync("c", journal);
    }

    private void PutBackOlderStore()
    {
        foreach (var file in Directory.GetFiles(cluster.DataOf("c"), $"{DataDirectory.StoreName}*"))
            File.Delete(file);
        foreach (var file in Directory.GetFiles(cluster.DataOf($"{Older}-directory"), $"{DataDirectory.StoreName}*"))
            File.Copy(file, Path.Combine(cluster.DataOf("c"), Path.GetFileName(file)));
    }

    private async Task RecordStartAsync(string loss)
    {
        await using var node = new NodeProcess(cluster.Arguments("c"));
        await RecordAsync(loss, node);
    }

    private async Task RecordAsync(string loss, NodeProcess node)
    {
        var verdict = Match.Empty;
        await Eventually.HoldsAsync(
            () => Task.FromResult((verdict = Regex.Match(node.Printed, "(?m)^(paxos node|refused|failed): (.*)")).Success),
            () => $"c does not report {loss}:\n{node.Printed}");
        var (state, exitCode) = verdict.Groups[1].Value is "paxos node"
            ? ("no start", await node.ExitAsync())
            : ((await cluster.StatusAsync("c")).GetProperty("state").GetString(), await node.SignalAsync("TERM"));
        var message = verdict.Groups[2].Value.Replace(Path.GetDirectoryName(cluster.DataOf("c"))!, "ROOT", StringComparison.Ordinal);
        table.Add($"{loss}: {state}, exit code {exitCode}");
        table.Add($"  {Variables.Aggregate(message, (text, variable) => Regex.Replace(text, variable.Pattern, variable.Name))}");
    }
}
