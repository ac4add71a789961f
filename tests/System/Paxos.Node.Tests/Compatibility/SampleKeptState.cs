using System.Collections.Immutable;
using System.Text.Json;
using Paxos.Actors;
using Paxos.Actors.StateMachines;
using Paxos.Protocol.Log;
using Paxos.TestKit.Clusters;

namespace Paxos.Node.Tests.Compatibility;

/// <summary>
/// The data directories of a cluster in which a faulty app on b and c has dropped a refund, and has outvoted a. They are recorded at two
/// stages, each of which is named after the suffix of the file that holds a's own state.
/// </summary>
internal static class SampleKeptState
{
    /// <summary>Node a has stopped, and the others have compacted their logs since.</summary>
    public const string Differs = "differs";

    /// <summary>Node a has taken the state of the others.</summary>
    public const string Aside = "aside";

    public const string Group = "shop";
    public const string Settings = "paxos.log { snapshot-every-slots = 10, retain-slots = 2, retain-bytes = 1 }";

    private const string Refund = "refund";

    private static readonly string[] Before = [.. Enumerable.Range(0, 25).Select(number => $"before {number}")];
    private static readonly string[] After = [.. Enumerable.Range(0, 40).Select(number => $"after {number}")];

    public static PaxosSetup Setup => SetupOf(dropsRefunds: false);

    public static string[] OutvotedItems => [.. Before, Refund];

    public static string[] MajorityItems => [.. Before, .. After];

    /// <summary>Only the recorder calls this.</summary>
    public static Task RecordAsync(string folder) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await SimulatedCluster.StartAsync(nodes: 3, Settings, Setup);
        foreach (var node in (string[])["b", "c"])
        {
            await cluster.DeployAsync(node, SetupOf(dropsRefunds: true));
            await cluster.ReadyAsync();
        }
        foreach (var item in OutvotedItems)
            await AddAsync(cluster["a"], item);
        await cluster.UntilAsync(() => cluster["a"].Status.Groups.Single(group => group.Group == Group).IsStopped, "a stops");
        await cluster.CrashAsync("a");
        await cluster.LeaderAsync(except: "a", Group);
        foreach (var item in After)
            await AddAsync(cluster["b"], item);
        await CrashAndCopyAsync(Differs);

        foreach (var node in cluster.Names)
            cluster.Start(node);
        await cluster.ReadyAsync();
        Assert.Equal(MajorityItems, await ItemsAsync(cluster["a"]));
        await CrashAndCopyAsync(Aside);

        async Task CrashAndCopyAsync(string stage)
        {
            // Snapshots are written in the background.
            await VirtualTime.DelayAsync(TimeSpan.FromSeconds(2));
            await Task.WhenAll(cluster.Up.Select(cluster.CrashAsync));
            foreach (var node in cluster.Names)
                Folders.Copy(cluster.DirectoryOf(node), Path.Combine(folder, stage, node));
        }
    });

    public static async Task AddAsync(PaxosExtension paxos, string item) => await Of(paxos).ApplyAsync(item);

    public static async Task<string[]> ItemsAsync(PaxosExtension paxos) => await Of(paxos).QueryAsync((Shop shop) => shop.Items.ToArray());

    private static IReplicatedMachine<string, int> Of(PaxosExtension paxos) => paxos.StateMachine<string, int>(Group);

    private static PaxosSetup SetupOf(bool dropsRefunds) => PaxosSetup.Empty.WithMachine(Group, () => new Shop(dropsRefunds));

    private sealed class Shop(bool dropsRefunds) : StateMachine<string, int>
    {
        public ImmutableList<string> Items { get; private set; } = [];

        public override int Apply(string command, in Context context)
        {
            if (!dropsRefunds || command != Refund)
                Items = Items.Add(command);
            return Items.Count;
        }

        public override Action<Stream> Freeze()
        {
            var frozen = Items;
            return snapshot => JsonSerializer.Serialize(snapshot, frozen);
        }

        public override void Restore(Stream snapshot) => Items = JsonSerializer.Deserialize<ImmutableList<string>>(snapshot)!;
    }
}
