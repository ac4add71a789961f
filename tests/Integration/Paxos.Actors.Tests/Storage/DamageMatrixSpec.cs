using Paxos.Actors.Monitoring;
using Paxos.Actors.Offline;
using Paxos.TestKit.Clusters;
using static Paxos.Actors.Tests.DamagedFile;

namespace Paxos.Actors.Tests;

/// <summary>
/// Each kind of file of the running node a gets each kind of damage, and then each routine task follows. A majority must serve afterwards,
/// and no acknowledged value may change. docs/operations/troubleshooting.md has the outcomes.
/// </summary>
public sealed class DamageMatrixSpec
{
    private const int Count = 60;

    private const string Settings = $$"""
        {{SpecJournal.Segments}}
        paxos.scrub.pause = 2s
        paxos.decisions.max-loaded-bytes = 8000
        paxos.log { snapshot-every-slots = 25, snapshot-soonest-slots = 25 }
        """;

    private static readonly string[] Files = ["decisions", "journal", "segment", "snapshot", "identity"];
    private static readonly string[] Damages = ["bit", "zeros", "stale", "deleted", "full"];
    private static readonly string[] Tasks = ["read", "list", "backup", "restart", "member"];

    // Each file with each damage, and each task in turn.
    public static TheoryData<string, string, string> Diagonal => Cells(isDiagonal: true);

    public static TheoryData<string, string, string> Rest => Cells(isDiagonal: false);

    [UnixTheory]
    [MemberData(nameof(Diagonal))]
    [Trait("Tier", "ci")]
    public Task A_majority_serves_after_damage_and_a_task(string file, string damage, string task) => RunAsync(file, damage, task);

    [UnixTheory]
    [MemberData(nameof(Rest))]
    [Trait("Tier", "nightly")]
    public Task So_it_does_after_every_other_task(string file, string damage, string task) => RunAsync(file, damage, task);

    private static TheoryData<string, string, string> Cells(bool isDiagonal)
    {
        var cells = new TheoryData<string, string, string>();
        foreach (var (f, file) in Files.Index())
        {
            foreach (var (d, damage) in Damages.Index())
            {
                foreach (var (_, task) in Tasks.Index().Where(task => task.Index == (f + d) % Tasks.Length == isDiagonal))
                    cells.Add(file, damage, task);
            }
        }
        return cells;
    }

    private static Task RunAsync(string kind, string damage, string task) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(Settings);
        var file = new DamagedFile(cluster.DirectoryOf("a"), kind);
        var values = new SortedDictionary<string, string>(StringComparer.Ordinal);
        await WriteAsync(cluster, values, "b", Count / 2);
        await cluster.StoresHaveAsync(values.Count, "a");
        file.Remember();
        // A start adds records to the journal of the other roles.
        await (await cluster.RestartAsync("a")).ReadyAsync();
        await WriteAsync(cluster, values, "a", Count / 2);
        await cluster.StoresHaveAsync(values.Count, "a", "b", "c");
        await cluster.AllAppliedAsync();

        if (damage is "full")
            await FillAsync(cluster, values);
        else if (damage is "deleted")
            File.Delete(file.Path);
        else
            file.Strike(damage);
        await DoAsync(cluster, task, values);

        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(5));
        await cluster.ReadyAsync(except: "a");
        await WriteAsync(cluster, values, "b", 1);
        foreach (var node in cluster.Others("a"))
            await AssertValuesAsync(cluster[node], values);
        await AssertOutcomeAsync(cluster, kind, damage, values);
    });

    private static async Task FillAsync(SimulatedCluster cluster, SortedDictionary<string, string> values)
    {
        await cluster.SetFreeSpaceAsync("a", mebibytes: 0);
        cluster.DiskOf("a").Fill();
        // Large, so that the files must grow.
        await UntilDoneAsync(cluster, () => cluster["b"].Register<string>("large").WriteAsync(new string('x', 300_000)));
        await WriteAsync(cluster, values, "b", Count / 2);
        Assert.NotEqual(0, cluster.DiskOf("a").Failures);
    }

    // The damaged node gets the task first, as a client would try it.
    private static async Task DoAsync(SimulatedCluster cluster, string task, SortedDictionary<string, string> values)
    {
        if (task is "restart")
            await (await cluster.RestartAsync("b")).ReadyAsync();
        if (task is "member")
        {
            cluster.Join("d");
            await cluster.UntilAsync(
                async () => await Record.ExceptionAsync(() => cluster["b"].Members.AddAsync("d")) is null
                    || cluster["d"].Status.IsReady,
                "d is added");
        }
        foreach (var node in task is "restart" or "member" ? [] : cluster.Names)
        {
            if (await Record.ExceptionAsync(() => AskAsync(cluster[node])) is { } failure)
                Assert.True(node is "a" && failure is Exceptions.PaxosException, $"{node}: {failure}");
        }

        async Task AskAsync(PaxosExtension node)
        {
            if (task is "read")
                await AssertValuesAsync(node, values);
            else if (task is "list")
                Assert.Equal(values.Values, (await node.ListDecisionsAsync(limit: 1000)).Items.Select(item => item.Value));
            else
                await node.BackupAsync(Stream.Null);
        }
    }

    private static async Task AssertOutcomeAsync(
        SimulatedCluster cluster, string kind, string damage, SortedDictionary<string, string> values)
    {
        switch (kind, damage)
        {
            case (_, "full"):
                cluster.DiskOf("a").Heal();
                await cluster.SetFreeSpaceAsync("a", mebibytes: 10_000);
                await cluster.ReadyAsync();
                break;
            case (not "snapshot", "deleted"):
                Assert.Equal(NodeState.Failed, cluster["a"].Status.State);
                await cluster["a"].BackupLastCopyAsync(Stream.Null);
                return;
            // The scrub does not read this file, so a start or 'paxos doctor' finds the damage.
            case ("journal", _):
                Assert.NotEmpty(await ProblemsAsync(cluster));
                return;
            // A whole page has the records of several roles, and a proposer cannot write its own again.
            case ("segment", not "bit") when cluster["a"].Status.Notices is [var notice]:
                Assert.Contains("replace it while the other nodes are healthy", notice, StringComparison.Ordinal);
                await AssertValuesAsync(cluster["a"], values);
                return;
            default:
                await cluster.RepairedAsync("a");
                break;
        }
        await AssertValuesAsync(cluster["a"], values);
        Assert.Empty(await ProblemsAsync(cluster));
    }

    private static async Task<IReadOnlyList<Problem>> ProblemsAsync(SimulatedCluster cluster)
    {
        using var scratch = new TemporaryDirectory();
        await cluster.CrashAsync("a");
        using var offline = OfflineNode.Open(cluster.DirectoryOf("a"), scratch.Path);
        return offline.Problems;
    }

    private static async Task WriteAsync(SimulatedCluster cluster, SortedDictionary<string, string> values, string node, int count)
    {
        for (var i = 0; i < count; i++)
        {
            var (name, value) = ($"{Mark}/{values.Count * 7919 % 1000}", $"{Mark}-value-{values.Count}-{new string('v', 100)}");
            await UntilDoneAsync(cluster, () => cluster[node].Register<string>(name).WriteAsync(value));
            values.Add(name, await cluster[node].DecideAsync(name, value));
        }
    }

    // A write may meet the election after the damaged leader has stopped.
    private static Task UntilDoneAsync(SimulatedCluster cluster, Func<Task> write) =>
        cluster.UntilAsync(async () => await Record.ExceptionAsync(write) is null, "the write succeeds");

    private static async Task AssertValuesAsync(PaxosExtension node, SortedDictionary<string, string> values)
    {
        Assert.Equal(values.Values, await Task.WhenAll(values.Keys.Select(name => node.DecideAsync(name, "other"))));
        var registers = await Task.WhenAll(values.Keys.Select(name => node.Register<string>(name).ReadAsync()));
        Assert.Equal(values.Values, registers.Select(register => register!.Value));
    }
}
