using System.Text;
using Paxos.Actors;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Monitoring;
using Paxos.Actors.Registers;
using Paxos.TestKit.Clusters;
using static Paxos.Node.Tests.Compatibility.SampleTills;

namespace Paxos.Node.Tests.Compatibility;

/// <summary>
/// The data directories of a cluster with what log rules 13 add: commands that have thrown, snapshots with the hashes of idempotency keys
/// and a watch history, and the file <c>shapes</c>.
/// </summary>
internal static class SampleRules13
{
    /// <summary>The file with the lines that the release has read.</summary>
    public const string Lines = "read.txt";

    /// <summary>The file with the position of the first write to <see cref="Watched"/>.</summary>
    public const string Position = "position.txt";

    /// <summary>A register whose writes have the idempotency keys of <see cref="KeyOf"/>. They are only in the snapshots.</summary>
    public const string Watched = "watched";

    public const int Writes = 12;

    /// <summary>Only the last two idempotency keys keep their results.</summary>
    public const string Settings = "paxos.log { idempotency-max = 2, digest-interval = 5 }\npaxos.segment-journal.segment-bytes = 4096";

    public static RegisterOptions KeyOf(int write) => new() { IdempotencyKey = $"write {write}" };

    /// <summary>Only the recorder calls this.</summary>
    public static Task RecordAsync(string folder) => VirtualTime.RunAsync(async () =>
    {
        const string Often = "paxos.log { snapshot-every-slots = 10, snapshot-soonest-slots = 1, retain-slots = 1, retain-bytes = 1 }";
        await using var cluster = SimulatedCluster.Create(nodes: 3, Settings, Setup);
        await StartAsync(Often);
        Directory.CreateDirectory(folder);
        var watched = cluster["a"].Register<int>(Watched);
        await watched.PutAsync(1, KeyOf(1));
        File.WriteAllText(Path.Combine(folder, Position), (await watched.WatchAsync().FirstAsync()).Position.ToString());
        for (var write = 2; write <= Writes; write++)
            await watched.PutAsync(write, KeyOf(write));
        await SellAsync(cluster["a"], SampleApp.InSnapshot);
        await CompactAsync(cluster);

        await Task.WhenAll(cluster.Names.Select(cluster.CrashAsync));
        await StartAsync("");
        await SellAsync(cluster["b"], SampleApp.InJournal);
        File.WriteAllLines(Path.Combine(folder, Lines), await ReadAsync(cluster["c"]));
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

    /// <summary>Gives each machine a command of each kind, and then one whose result has the state.</summary>
    public static async Task SellAsync(PaxosExtension paxos, string stage)
    {
        foreach (var till in Names.Select(paxos.StateMachine<Sale, string>))
        {
            foreach (var step in (Step[])[Step.SellAndThrow, Step.ReplaceAndThrow])
                await Assert.ThrowsAsync<CommandFailedException>(() => till.ApplyAsync(new Sale($"{stage}/{step}", step)));
            await till.ApplyAsync(new Sale($"{stage}/{Step.Sell}", Step.Sell));
        }
    }

    /// <summary>Returns the state of each machine, and its notifications of the recorded stages.</summary>
    public static async Task<List<string>> ReadAsync(PaxosExtension paxos)
    {
        List<string> lines = [];
        foreach (var name in Names)
        {
            var till = paxos.StateMachine<Sale, string>(name);
            lines.Add($"{name} has: {await till.QueryAsync(new Sale("", Step.Sell))}");
            var notified = new StringBuilder($"{name} has notified:");
            await foreach (var change in till.WatchAsync(Topic, after: WatchPosition.Parse("0")))
            {
                Assert.False(change.IsReset);
                notified.Append(' ').Append(change.Notification);
                if (change.Notification == $"{SampleApp.InJournal}/{Step.Sell}")
                    break;
            }
            lines.Add(notified.ToString());
        }
        return lines;
    }

    // Sessions fill the logs, and change no machine.
    private static async Task CompactAsync(SimulatedCluster cluster)
    {
        var written = Padded("a").ToDictionary(group => group.Group, group => group.Applied);
        for (var round = 0; round < 20; round++)
        {
            await cluster["a"].Register<int>("padding").WriteAsync(0);
            foreach (var till in Names.Select(cluster["a"].StateMachine<Sale, string>))
                await (await till.OpenSessionAsync(TimeSpan.FromMinutes(1))).DisposeAsync();
        }
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(2));
        Assert.All(cluster.Names.SelectMany(Padded), group => Assert.True(group.Trimmed > written[group.Group], group.Group));

        IEnumerable<GroupStatus> Padded(string node) =>
            cluster[node].Status.Groups.Where(group => group.Group == "default" || Names.Contains(group.Group));
    }
}
