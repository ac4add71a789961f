using Paxos.Actors;
using Paxos.MariaDb;
using Paxos.Node.Tests.Processes;
using Paxos.Postgres;
using Paxos.Protocol.Log;
using Paxos.TestKit.Clusters;
using static Paxos.Node.Tests.Compatibility.SampleCluster;

namespace Paxos.Node.Tests.Compatibility;

/// <summary>
/// A cluster that an earlier release has left in the middle of its work opens whole, and finishes that work. The states are described in
/// tests/System/Compatibility/README.md.
/// </summary>
[Trait("Tier", "ci")]
[Trait("Gate", "compatibility")]
public sealed class RecordedClusterTests : IDisposable
{
    private const string Postgres = "postgres";
    private const string MariaDb = "mariadb";
    private const string Later = "later";

    // These have each release and each stage of the import.
    private static readonly string[] ByDay =
    [
        "aca5d01/replacing.paxos.sqlite-journal", "16777b7/steady.paxos.sqlite-journal", "aab5db6/replacing.raft.segment-journal",
        "1b2f68b/sealed.paxos.sqlite-journal", "982eab7/importing.paxos.segment-journal", "2ca5c5a/switched.raft.segment-journal",
        "ce9dee5/replacing.raft.segment-journal", "9413e76/steady.paxos.sqlite-journal",
    ];

    private static readonly Lazy<Task<PostgresServer>> PostgresStarted = new(PostgresServer.StartedAsync);

    private readonly TemporaryDirectory scratch = new();

    public static TheoryData<string> Daily => [.. ByDay];

    public static TheoryData<string> Nightly => [.. InFiles.Except(ByDay)];

    // After c has lost its disk, the other nodes cannot do without a or b.
    public static TheoryData<string, string> LateNodes
    {
        get
        {
            TheoryData<string, string> rows = [];
            foreach (var fixture in InFiles)
                Array.ForEach(NameOf(fixture).State is "replacing" or "replaced" ? ["c"] : Nodes, node => rows.Add(fixture, node));
            return rows;
        }
    }

    public static TheoryData<string> InPostgres => [.. All.Where(fixture => NameOf(fixture).Journal == Postgres)];

    public static TheoryData<string> InMariaDb => [.. All.Where(fixture => NameOf(fixture).Journal == MariaDb)];

    // RELEASE/STATE.PROTOCOL.JOURNAL
    private static IEnumerable<string> All =>
        from release in Releases.All
        let folder = Path.Combine(Releases.Folder, release, "clusters")
        where Directory.Exists(folder)
        from file in Directory.GetFiles(folder).Order(StringComparer.Ordinal)
        select $"{release}/{Path.GetFileNameWithoutExtension(file)}";

    private static IEnumerable<string> InFiles => All.Where(fixture => NameOf(fixture).Journal is not (Postgres or MariaDb));

    private string Recording => scratch["cluster"];

    private string[] RecordedLines => File.ReadAllLines(Path.Combine(Recording, Lines));

    public void Dispose() => scratch.Dispose();

    [Theory]
    [MemberData(nameof(Daily))]
    public Task A_cluster_of_a_release_opens_whole_and_finishes_its_work(string fixture) => CheckInFilesAsync(fixture, late: null);

    [Theory]
    [MemberData(nameof(Nightly))]
    [Trait("Tier", "nightly")]
    public Task A_further_cluster_of_a_release_opens_whole_too(string fixture) => CheckInFilesAsync(fixture, late: null);

    [Theory]
    [MemberData(nameof(LateNodes))]
    [Trait("Tier", "nightly")]
    public Task A_cluster_of_a_release_opens_whole_if_a_node_starts_after_the_others(string fixture, string late) =>
        CheckInFilesAsync(fixture, late);

    [PostgresTheory]
    [MemberData(nameof(InPostgres))]
    [Trait("Tier", "nightly")]
    public async Task A_cluster_of_a_release_opens_whole_in_PostgreSQL(string fixture)
    {
        var server = await PostgresStarted.Value;
        await CheckInDatabasesAsync(fixture, async (database, dump) =>
        {
            await server.RunAsync("postgres", $"CREATE DATABASE {database}");
            await server.RunAsync(database, dump);
            return PostgresJournal.Settings(server.ConnectionString(database));
        });
    }

    [Theory]
    [MemberData(nameof(InMariaDb))]
    [Trait("Tier", "nightly")]
    public async Task A_cluster_of_a_release_opens_whole_in_MariaDB(string fixture)
    {
        using var server = new MariaDbServer();
        try
        {
            await server.InitializeAsync();
            await CheckInDatabasesAsync(fixture, async (database, dump) =>
            {
                await server.RunAsync($"CREATE DATABASE {database}");
                await server.RunAsync(dump, database);
                return server.Settings(database);
            });
        }
        finally
        {
            await server.DisposeAsync();
        }
    }

    private async Task CheckInFilesAsync(string fixture, string? late)
    {
        var sample = await ExtractAsync(fixture);
        var (_, protocol, journal) = NameOf(fixture);
        await VirtualTime.RunAsync(async () =>
        {
            await using var cluster = SimulatedCluster.Create(
                nodes: 3, $"paxos {{ protocol = {protocol}, journal-plugin = \"paxos.{journal}\" }}", sample.Setup);
            foreach (var node in Nodes)
                Folders.Copy(Path.Combine(Recording, node), cluster.DirectoryOf(node));
            await CheckAsync(
                sample, late, node => cluster.Start(node), cluster.LosePowerAsync, (holds, what) => cluster.UntilAsync(holds, what));
        });
    }

    /// <param name="restore">Gets the name of a new database and a dump, and returns the settings of a journal in that database.</param>
    private async Task CheckInDatabasesAsync(string fixture, Func<string, string, Task<string>> restore)
    {
        var sample = await ExtractAsync(fixture);
        await using var cluster = PaxosCluster.Create(
            nodes: 3, $"paxos {{ protocol = {NameOf(fixture).Protocol}, operation-timeout = 2m }}", sample.Setup, Eventually.Bound);
        Dictionary<string, string> journals = [];
        foreach (var node in Nodes)
        {
            Folders.Copy(Path.Combine(Recording, node), cluster.DirectoryOf(node));
            var dump = await File.ReadAllTextAsync(Path.Combine(Recording, $"{node}.sql"));
            journals[node] = await restore($"paxos_{Guid.NewGuid():N}", dump);
        }
        await CheckAsync(
            sample, late: null, node => cluster.Start(node, journals[node]), cluster.CrashAsync,
            (holds, what) => cluster.UntilAsync(holds, what));
    }

    /// <param name="late">A node that starts only after the others have read all data, and have made another decision.</param>
    private async Task CheckAsync(
        SampleCluster sample, string? late, Func<string, PaxosExtension> start, Func<string, Task> crash,
        Func<Func<bool>, string, Task> until)
    {
        var lines = RecordedLines;
        var nodes = await StartAsync(Nodes.Where(node => node != late));
        await sample.AssertWholeAsync(nodes, lines);
        var minority = await nodes[0].ReadDecisionAsync(Minority);
        Assert.Equal(Later, await nodes[0].DecideAsync(Later, Later));
        if (late is not null)
        {
            nodes.InsertRange(0, await StartAsync([late]));
            await sample.AssertWholeAsync(nodes, lines);
        }
        await until(() => nodes.All(HasFinished), "each node votes, and has the store of decisions and the newest log rules");
        await sample.WriteAsync(nodes[^1], Later);
        var later = await sample.ReadAsync(nodes[^1], Later);

        await Task.WhenAll(Nodes.Select(crash));
        nodes = await StartAsync(Nodes);
        await sample.AssertWholeAsync(nodes, lines);
        foreach (var paxos in nodes)
        {
            Assert.Equal(later, await sample.ReadAsync(paxos, Later));
            Assert.Equal(Later, await paxos.DecideAsync(Later, "other"));
            Assert.Equal(minority, await paxos.ReadDecisionAsync(Minority));
        }
        await until(() => nodes.All(HasFinished), "each node has kept its vote, its store and its log rules");

        async Task<List<PaxosExtension>> StartAsync(IEnumerable<string> names)
        {
            List<PaxosExtension> started = [.. names.Select(start)];
            await until(() => started.All(paxos => paxos.Status.IsReady), "the started nodes are ready");
            return started;
        }
    }

    private static bool HasFinished(PaxosExtension paxos) =>
        paxos.Status is { HasSettled: true } status
        && status.Groups.All(group => group.Voters.Count == Nodes.Length)
        && paxos.Logs.All.All(log => log.Board.Rules == LogRules.Newest)
        && paxos.DecisionBoard is { IsMigrating: false, Known.Marked: > 0 };

    private async Task<SampleCluster> ExtractAsync(string fixture)
    {
        await Releases.ExtractAsync($"{Path.GetDirectoryName(fixture)}/clusters/{Path.GetFileName(fixture)}.tgz", scratch.Path);
        var hasRules11 = RecordedLines.Any(line => line.StartsWith("machine version ", StringComparison.Ordinal));
        return new SampleCluster(
            [new SampleRegisters(), new SampleDecisions(), new SampleMachine(), .. hasRules11 ? (ISampleData[])[new SampleRules11()] : []]);
    }

    private static (string State, string Protocol, string Journal) NameOf(string fixture)
    {
        var parts = Path.GetFileName(fixture).Split('.');
        return (parts[0], parts[1], parts[2]);
    }
}
