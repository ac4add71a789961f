using System.Text.RegularExpressions;
using Paxos.MariaDb;
using Paxos.Node.Tests.Processes;
using Paxos.Postgres;

namespace Paxos.Node.Tests.Journals;

/// <summary>
/// Each journal meets each fault, on three processes. The cluster keeps every acknowledged write, or a node refuses and names a remedy,
/// which the test then follows.
/// </summary>
[Collection(OneClusterAtATime.Name)]
public sealed class JournalFaultTests(MariaDbServer mariaDb) : IClassFixture<MariaDbServer>, IAsyncLifetime
{
    private static readonly Lazy<Task<PostgresServer>> Postgres = new(PostgresServer.StartedAsync);

    private readonly ProcessCluster cluster = new();
    private readonly List<string> acknowledged = [];
    private IJournalPlace place = null!;

    public enum Journal { Segments, SqlOnSqlite, Postgres, MariaDb }

    public enum Fault { Kill, Older, Empty, OfAnotherNode, Outage, Restore, Recovery, Move }

    public static TheoryData<Journal, Fault> Cells
    {
        get
        {
            TheoryData<Journal, Fault> cells = [];
            foreach (var journal in Enum.GetValues<Journal>())
            {
                // Segments have no database that could fail. SegmentJournalSpec moves the journals within a directory.
                Fault[] without = journal is Journal.Segments ? [Fault.Outage, Fault.Move]
                    : journal is Journal.SqlOnSqlite ? [Fault.Move]
                    : [];
                foreach (var fault in Enum.GetValues<Fault>().Except(without))
                    cells.Add(journal, fault);
            }
            return cells;
        }
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => cluster.DisposeAsync();

    [Fact]
    [Trait("Tier", "ci")]
    public Task A_survivor_on_PostgreSQL_is_recovered() => No_acknowledged_write_is_lost(Journal.Postgres, Fault.Recovery);

    [Theory]
    [MemberData(nameof(Cells))]
    [Trait("Tier", "nightly")]
    public async Task No_acknowledged_write_is_lost(Journal journal, Fault fault)
    {
        place = journal switch
        {
            Journal.Postgres => new InPostgres(await Postgres.Value),
            Journal.MariaDb => new InMariaDb(mariaDb),
            _ => new InDirectory(cluster, journal is Journal.Segments ? SpecJournal.Segments : SpecJournal.Sql),
        };
        cluster.SettingsOf = SettingsOf;
        foreach (var node in cluster.Ids)
            await NewJournalAsync(node);
        await cluster.InitializeAsync();
        await WriteAsync();

        await (fault switch
        {
            Fault.Kill => KillUnderLoadAsync(),
            Fault.Older or Fault.OfAnotherNode => ExchangeAsync(source: fault is Fault.Older ? "c" : "b"),
            Fault.Empty => EmptyAsync(),
            Fault.Outage => InterruptAsync(),
            Fault.Restore => RestoreAsync(),
            Fault.Recovery => RecoverAsync(),
            _ => MoveAsync(),
        });

        foreach (var name in acknowledged)
        {
            Assert.Equal("kept", await ProcessCluster.RunAsync(cluster.Endpoint("c"), "get", name));
            Assert.Equal("kept", await ProcessCluster.RunAsync(cluster.Endpoint("c"), "decide", name, "other"));
        }
        await WriteAsync();
    }

    private static async Task<string> PaxosAsync(params string[] command)
    {
        var run = await CommandLineRun.Of(command);
        Assert.True(run.ExitCode == 0, run.Output + run.Error);
        return run.Output;
    }

    private async Task KillUnderLoadAsync()
    {
        await using var counters = new Counters(cluster, "killed");
        await counters.MoreAnswersAsync(30);
        await cluster.KillAsync(cluster.Ids);
        await StartAsync("a", "b", "c");
        await counters.StopAsync();
        await counters.CheckAsync();
    }

    private async Task ExchangeAsync(string source)
    {
        await cluster.KillAsync("b", "c");
        await place.SaveAsync(source, "wrong");
        await StartAsync("c");
        // Only a and c get these writes, and a stays down afterwards.
        await WriteAsync();
        await cluster.KillAsync("a", "c");
        await place.SaveAsync("c", "newest");
        await place.PutBackAsync("c", "wrong");

        await IsRefusedAsync(source is "b" ? "node last ran|belongs to this directory|a schema of its own" : "when the node last ran");
        Assert.Equal(1, (await CommandLineRun.Of("doctor", cluster.DataOf("c"), "--config", SettingsOf("c"))).ExitCode);

        await place.PutBackAsync("c", "newest");
        await StartAsync("b", "c");
    }

    private async Task EmptyAsync()
    {
        await cluster.KillAsync("c");
        await place.PutBackAsync("c", copy: null);
        await IsRefusedAsync("--join, and run 'paxos members replace'");

        Directory.Move(cluster.DataOf("c"), cluster.DataOf("old"));
        await NewJournalAsync("c");
        cluster.Join("c");
        await ProcessCluster.ChangeMembersAsync(cluster.Endpoint("a"), "replace", "c");
        await cluster.KillAsync("a");
    }

    private async Task InterruptAsync()
    {
        await using var counters = new Counters(cluster, "interrupted");
        await counters.MoreAnswersAsync(30);
        await place.InterruptAsync(() => cluster["c"].WaitForLineAsync("could not write record"));
        await cluster.ReadyAsync(cluster.Ids);
        await counters.MoreAnswersAsync(30);
        await counters.StopAsync();
        await counters.CheckAsync();
        await cluster.KillAsync("a");
    }

    private async Task RestoreAsync()
    {
        await ProcessCluster.RunAsync(cluster.Endpoints, "backup", cluster.DataOf("backup"));
        await cluster.KillAsync(cluster.Ids);
        Directory.Delete(cluster.DataOf("c"), recursive: true);
        await NewJournalAsync("c");

        await PaxosAsync(
            "restore", cluster.DataOf("backup"), "--replace", "--id", "c", "--data", cluster.DataOf("c"), "--config", SettingsOf("c"));
        await StartAsync("c");
    }

    private async Task RecoverAsync()
    {
        // The survivor is in the quorum of the last writes, so it has all of them.
        await cluster.KillAsync("b");
        await WriteAsync();
        await cluster.KillAsync("a", "c");
        var survivor = cluster.DataOf("old");
        Directory.Move(cluster.DataOf("c"), survivor);

        Assert.Contains("nothing is damaged", await PaxosAsync("doctor", survivor, "--config", SettingsOf("c")));
        await PaxosAsync("recover", survivor, "--replace", "--data", cluster.DataOf("c"), "--config", SettingsOf("c"));
        await NewJournalAsync("c");
        if (place is InDatabase)
        {
            await IsRefusedAsync("Run 'paxos journal move .* --to database --config FILE'");
            await MoveToAsync("database");
        }
        await StartAsync("c");
    }

    // Node a keeps running, and remembers how many events c has had. Every write needs c.
    private async Task MoveAsync()
    {
        await cluster.KillAsync("b", "c");
        await MoveToAsync("segments");
        await IsRefusedAsync("--to database");
        cluster.SettingsOf = null;
        await StartAsync("c");
        await WriteAsync();
        await cluster.KillAsync("c");

        // The old rows are no substitute for a lost file.
        var file = Path.Combine(cluster.DataOf("c"), "journal.db");
        File.Move(file, cluster.DataOf("lost"));
        var export = await CommandLineRun.Of("journal", "move", cluster.DataOf("c"), "--to", "sqlite", "--config", SettingsOf("c"));
        Assert.Contains("The rows in the database are an older copy", export.Error);
        File.Move(cluster.DataOf("lost"), file);

        await MoveToAsync("database");
        await IsRefusedAsync("--to sqlite --config FILE");
        cluster.SettingsOf = SettingsOf;
        await StartAsync("c");
    }

    private async Task MoveToAsync(string target) =>
        Assert.StartsWith("Moved", await PaxosAsync("journal", "move", cluster.DataOf("c"), "--to", target, "--config", SettingsOf("c")));

    private async Task IsRefusedAsync(string remedy)
    {
        await using var node = new NodeProcess(cluster.Arguments("c"));
        await Eventually.HoldsAsync(
            () => Task.FromResult(Regex.IsMatch(node.Printed, remedy)), () => $"c does not say '{remedy}':\n{node.Printed}");
        Assert.DoesNotContain("takes part; a quorum", node.Printed);
    }

    private async Task WriteAsync()
    {
        for (var i = 0; i < 5; i++)
        {
            var name = $"name/{acknowledged.Count}";
            await ProcessCluster.RunAsync(cluster.Endpoint("c"), "decide", name, "kept");
            await ProcessCluster.RunAsync(cluster.Endpoint("c"), "set", name, "kept");
            acknowledged.Add(name);
        }
    }

    private Task StartAsync(params string[] nodes)
    {
        cluster.Start(nodes);
        return cluster.ReadyAsync(nodes);
    }

    private async Task NewJournalAsync(string node) => await File.WriteAllTextAsync(SettingsOf(node), await place.CreateAsync(node));

    private string SettingsOf(string node) => cluster.DataOf($"{node}.conf");
}
