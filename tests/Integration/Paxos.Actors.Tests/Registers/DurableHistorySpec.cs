using System.IO.Compression;
using System.Text;
using Akka.Actor;
using Paxos.Actors.Registers;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

/// <summary>A watch resumes at a node whose log has lost the missed commands to compaction.</summary>
public sealed class DurableHistorySpec
{
    private const string Compacts = "paxos.log { snapshot-every-slots = 5, retain-slots = 2 }";
    private const string FromOwnSnapshot = "goes on from the snapshot";
    private const string FromPeer = "restored from another node's snapshot";

    public static TheoryData<string, string> Faults
    {
        get
        {
            var rows = new TheoryData<string, string>();
            foreach (var protocol in new[] { "paxos", "raft" })
            {
                foreach (var fault in new[] { "deployment", "crash of all", "learner restart", "long outage" })
                    rows.Add(protocol, fault);
            }
            return rows;
        }
    }

    [Theory]
    [MemberData(nameof(Faults))]
    public Task The_history_outlasts_a_fault(string protocol, string fault) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync($"paxos.protocol = {protocol}\n{Compacts}");
        var stored = await BeginAsync(cluster);
        if (fault is "long outage")
            await cluster.CrashAsync("a");
        var missed = await WriteAsync(cluster, stored);

        switch (fault)
        {
            case "deployment":
                foreach (var node in cluster.Names)
                {
                    await cluster.DeployAsync(node, PaxosSetup.Empty);
                    await cluster.ReadyAsync();
                }
                break;
            case "crash of all":
                await cluster.UpgradeAllAsync();
                break;
            case "learner restart":
                cluster.System("a").ActorSelection("/user/paxos/log-default/learner-*").Tell(PoisonPill.Instance);
                break;
            default:
                cluster.Start("a");
                break;
        }
        await LoggedAsync(cluster, fault is "long outage" ? FromPeer : FromOwnSnapshot);

        Assert.Equal(missed, await ResumeAsync(cluster, stored, missed.Count));
    });

    [Theory]
    [InlineData("paxos", "paxos.log.watch-history-events = 3")]
    [InlineData("raft", "paxos.log.watch-history-bytes = 100")]
    public Task A_restart_with_lower_limits_gives_a_reset(string protocol, string ofRestart) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync($"paxos.protocol = {protocol}\n{Compacts}");
        var stored = await BeginAsync(cluster);
        await WriteAsync(cluster, stored);

        await cluster.RestartAsync("a", more: ofRestart);
        await LoggedAsync(cluster, FromOwnSnapshot);

        Assert.StartsWith("Reset", (await ResumeAsync(cluster, stored, 1))[0], StringComparison.Ordinal);
    });

    [Fact]
    public Task A_backup_has_no_overwritten_value() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(Compacts, nodes: 1);
        foreach (var value in (string[])["the old secret", "the new secret"])
            await cluster["a"].Registers.WriteAsync("key", Encoding.UTF8.GetBytes(value));
        using var backup = new MemoryStream();

        await cluster["a"].BackupAsync(backup);

        using var zip = new ZipArchive(backup);
        using var group = new StreamReader(zip.GetEntry("groups/default")!.Open(), Encoding.Latin1);
        var bytes = group.ReadToEnd();
        Assert.Contains("the new secret", bytes, StringComparison.Ordinal);
        Assert.DoesNotContain("the old secret", bytes, StringComparison.Ordinal);
    });

    [Fact]
    public Task A_small_state_with_a_full_history_writes_no_more_snapshots_than_entries() => VirtualTime.RunAsync(async () =>
    {
        const int Writes = 200;
        var value = new byte[2_000];
        await using var cluster = await Simulated.StartAsync(
            "paxos.log { snapshot-soonest-slots = 2, watch-history-events = 20 }", nodes: 1);

        for (var i = 0; i < Writes; i++)
            await cluster["a"].Registers.WriteAsync("key", value);

        var counts = cluster["a"].Logs.Membership.Board.Reported.Counts;
        Assert.InRange(counts.SnapshotBytes.Value, Writes * value.Length / 2, Writes * value.Length * 3 / 2);
    });

    private static async Task<ulong> BeginAsync(SimulatedCluster cluster)
    {
        var written = await cluster["b"].Registers.WriteAsync("other", "seen"u8.ToArray());
        await cluster.AllAppliedAsync();
        return written.Version;
    }

    // Returns the events of single writes, a transaction and the deletion of a prefix.
    private static async Task<List<string>> WriteAsync(SimulatedCluster cluster, ulong stored)
    {
        var store = cluster["b"].Registers;
        await store.TransactAsync(new RegisterTransaction { Then = [Put("key/2"), Put("key/1")] });
        await store.DeletePrefixAsync("key/");
        List<string> events = ["Put key/2 x", "Put key/1 x", "Delete key/1 ", "Delete key/2 "];
        for (var i = 0; i < 30; i++)
        {
            await store.WriteAsync("key/n", Encoding.UTF8.GetBytes($"{i}"));
            events.Add($"Put key/n {i}");
        }
        await cluster.UntilAsync(
            () => cluster.Up.All(node => cluster[node].Status.Groups[0].Trimmed > stored + 15), "the logs are compacted");
        return events;

        static RegisterStep Put(string key) => RegisterStep.Put(key, "x"u8.ToArray());
    }

    private static async Task LoggedAsync(SimulatedCluster cluster, string text)
    {
        await cluster.UntilAsync(() => cluster.LogOf("a").Any(line => $"{line.Message}".Contains(text, StringComparison.Ordinal)), text);
        await cluster.ReadyAsync();
    }

    private static async Task<List<string>> ResumeAsync(SimulatedCluster cluster, ulong stored, int count)
    {
        List<string> seen = [];
        await foreach (var change in cluster["a"].Registers.WatchAsync("key/", isPrefix: true, after: WatchPosition.EndOf(stored)))
        {
            if (change.Kind != RegisterEventKind.Progress)
                seen.Add($"{change.Kind} {change.Key} {Encoding.UTF8.GetString((change.Value ?? default).Span)}");
            if (seen.Count == count || change.Kind == RegisterEventKind.Reset)
                break;
        }
        return seen;
    }
}
