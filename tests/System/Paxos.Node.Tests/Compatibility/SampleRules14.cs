using System.Collections.Immutable;
using System.Text.Json.Serialization;
using Paxos.Actors;
using Paxos.Actors.Registers;
using Paxos.Actors.StateMachines;
using Paxos.Coordination;
using Paxos.Protocol;
using Paxos.Protocol.Leases;
using Paxos.Protocol.Log;
using Paxos.TestKit.Clusters;

namespace Paxos.Node.Tests.Compatibility;

/// <summary>
/// The data directories and the backup of a cluster with what log rules 14 add: attempts with idempotency keys, ended claims, the record
/// for the check of a replay, and the snapshot of an orderly stop.
/// </summary>
internal static class SampleRules14
{
    /// <summary>The file with the lines that the release has read.</summary>
    public const string Lines = "read.txt";

    public const string Backup = "cluster.backup";

    public const string Machine = "shelf";

    public const string Settings = "paxos { journal-plugin = \"paxos.segment-journal\", segment-journal.segment-bytes = 4096 }";

    public static readonly string[] Stages = [SampleApp.InSnapshot, SampleApp.InJournal];

    public static PaxosSetup Setup => PaxosSetup.Empty.WithMachine(Machine, () => new Shelf());

    /// <summary>Only the recorder calls this.</summary>
    public static Task RecordAsync(string folder) => VirtualTime.RunAsync(async () =>
    {
        const string Often = "paxos.log { snapshot-every-slots = 10, snapshot-soonest-slots = 1, retain-slots = 1, retain-bytes = 1 }";
        await using var cluster = SimulatedCluster.Create(nodes: 3, Settings, Setup);
        await StartAsync(Often);
        await WriteAsync(cluster["a"], SampleApp.InSnapshot);
        await CompactAsync(cluster);

        await Task.WhenAll(cluster.Names.Select(cluster.CrashAsync));
        await StartAsync("");
        await ShelfOf(cluster["b"]).ApplyAsync(new Stock("before the stop", 1));
        await Task.WhenAll(cluster.Names.Select(node => cluster.StopAsync(node)));
        await StartAsync("");
        await WriteAsync(cluster["b"], SampleApp.InJournal);

        Directory.CreateDirectory(folder);
        File.WriteAllLines(Path.Combine(folder, Lines), await ReadAsync(cluster["c"], Stages));
        using (var backup = File.Create(Path.Combine(folder, Backup)))
            await cluster["c"].BackupAsync(backup);
        // Each node brings its digest up to date.
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(2));
        await Task.WhenAll(cluster.Names.Select(cluster.CrashAsync));
        foreach (var node in cluster.Names)
            Folders.Copy(cluster.DirectoryOf(node), Path.Combine(folder, node));

        Task StartAsync(string settings)
        {
            foreach (var node in cluster.Names)
                cluster.Start(node, settings);
            return cluster.ReadyAsync();
        }
    });

    public static async Task WriteAsync(PaxosExtension paxos, string stage)
    {
        await paxos.DecideAsync($"{stage}/decided", stage);
        await ShelfOf(paxos).ApplyAsync(new Stock(stage, 5));
        await ShelfOf(paxos).ApplyAsync(new Take(stage, 2));

        await paxos.Register<int>($"{stage}/won").PutAsync(0, new() { Ttl = TimeSpan.FromDays(1) });
        await AddAsync(paxos, $"{stage}/won");
        await paxos.Register<int>($"{stage}/updated").UpdateAsync(old => old + 1, Once($"{stage}/updated"));
        await LoseOnceAsync(paxos, $"{stage}/lost and won", givesUp: false);
        await LoseOnceAsync(paxos, $"{stage}/lost", givesUp: true);

        foreach (var name in (string[])[$"lock/{stage}/held", $"lock/{stage}/ended"])
        {
            foreach (var owner in (string[])["holder", "waiter"])
                await ApplyAsync(paxos, new LeaseCommand.Acquire(name, owner, Process: 1, LeaseCommand.MaxTimeoutMs, Waits: true, ""));
        }
        var ended = Assert.Single((await paxos.ListLocksAsync($"{stage}/ended")).Items);
        await LeaseEnding.EndAsync(paxos, $"lock/{ended.Name}", ended.Token, CancellationToken.None);
    }

    public static async Task<List<string>> ReadAsync(PaxosExtension paxos, params string[] stages)
    {
        List<string> lines = [];
        foreach (var stage in stages)
        {
            lines.Add($"decision {stage}: {await paxos.ReadDecisionAsync($"{stage}/decided")}");
            lines.Add($"shelf {stage}: {await ShelfOf(paxos).QueryAsync(new Stock(stage, 0))}");
            foreach (var (key, item) in (await paxos.Registers.RangeAsync<int>($"{stage}/")).Items)
                lines.Add($"register {key}: {item.Value}, version {item.Version}, expires {await ExpiresAsync(key)}");
            foreach (var held in (await paxos.ListLocksAsync($"{stage}/")).Items)
                lines.Add($"lock {held.Name}: {held.Holder}, token {held.Token}, waiters {string.Join(' ', held.Waiters)}");
        }
        return lines;

        async Task<bool> ExpiresAsync(string key) => (await paxos.Registers.ReadAsync(key))!.Ttl is not null;
    }

    /// <summary>Adds 1 to the register, with the register's key as the idempotency key.</summary>
    public static Task AddAsync(PaxosExtension paxos, string key) =>
        paxos.Registers.TransactAsync(async tx => tx.Set(key, await tx.GetAsync<int>(key) + 1), Once(key));

    public static RegisterOptions Once(string key) => new() { IdempotencyKey = key };

    public static Task<Value> ApplyAsync(PaxosExtension paxos, LeaseCommand command) =>
        LeaseKeeper.Of(paxos).Calls.ApplyAsync(command.Encode(), null, CancellationToken.None);

    private static IReplicatedMachine<Move, int> ShelfOf(PaxosExtension paxos) => paxos.StateMachine<Move, int>(Machine);

    // Another writer changes the key during the first run, so the log has an attempt that has lost.
    private static async Task LoseOnceAsync(PaxosExtension paxos, string key, bool givesUp)
    {
        var (runs, other) = (0, paxos.Register<int>(key));
        var (hasRead, hasWritten) = (new TaskCompletionSource(), new TaskCompletionSource());
        var transaction = paxos.Registers.TransactAsync(
            async tx =>
            {
                var found = await tx.GetAsync<int>(key);
                hasRead.TrySetResult();
                await hasWritten.Task;
                if (++runs == 1 || !givesUp)
                    tx.Set(key, found + 1);
            },
            Once(key));
        await hasRead.Task;
        await other.WriteAsync(10);
        hasWritten.SetResult();
        await transaction;
        Assert.Equal(2, runs);
    }

    private static async Task CompactAsync(SimulatedCluster cluster)
    {
        var written = cluster["a"].Status.Groups.ToDictionary(group => group.Group, group => group.Applied);
        for (var round = 0; round < 20; round++)
        {
            await cluster["a"].Register<int>("padding").WriteAsync(0);
            await ShelfOf(cluster["a"]).ApplyAsync(new Stock("padding", 1));
            await ApplyAsync(cluster["a"], new LeaseCommand.Renew([]));
        }
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(2));
        Assert.All(
            cluster.Names.SelectMany(node => cluster[node].Status.Groups),
            group => Assert.True(group.Trimmed > written[group.Group], group.Group));
    }

    [JsonDerivedType(typeof(Stock), "stock")]
    [JsonDerivedType(typeof(Take), "take")]
    public abstract record Move(string Item);

    public sealed record Stock(string Item, int Count) : Move(Item);

    public sealed record Take(string Item, int Count) : Move(Item);

    public class Shelf() : StateMachine<ImmutableDictionary<string, int>, Move, int>(ImmutableDictionary<string, int>.Empty)
    {
        public override int Apply(Move command, in Context context)
        {
            State = State.SetItem(command.Item, Query(command) + (command is Take take ? -take.Count : ((Stock)command).Count));
            return State[command.Item];
        }

        public override int Query(Move question) => State.GetValueOrDefault(question.Item);
    }
}
