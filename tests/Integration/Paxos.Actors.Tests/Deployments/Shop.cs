using System.Collections.Immutable;
using System.Text.Json;
using Paxos.Actors.Monitoring;
using Paxos.Actors.Registers;
using Paxos.Actors.StateMachines;
using Paxos.Protocol.Log;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests.Deployments;

/// <summary>One release of an app, with the mistakes that a spec switches on. A command is the item to add.</summary>
internal sealed record Release
{
    /// <summary>Null: the machine has no versions.</summary>
    public int? NewestVersion { get; init; }

    /// <summary>The codec fails for commands that begin with this text.</summary>
    public string? CannotDecode { get; init; }

    /// <summary>Runs before each command. Its result becomes part of the command's result.</summary>
    public Func<string, string> OnApply { get; init; } = _ => "";

    /// <summary>Added to each item in the state, but to no result.</summary>
    public string Stamp { get; init; } = "";

    /// <summary>Null: the machine has no hash.</summary>
    public Func<ImmutableList<string>, ulong>? Hash { get; init; }

    public bool FailsToMigrate { get; init; }

    public bool FailsToRestore { get; init; }

    public Action? OnWrite { get; init; }

    public PaxosSetup Setup => PaxosSetup.Empty.WithMachine(
        Shop.Name,
        () => NewestVersion is not null ? new VersionedShop(this) : Hash is not null ? new HashedShop(this) : new Shop(this),
        new Codec(CannotDecode));

    private sealed class Codec(string? unknown) : ICodec<string>
    {
        private readonly ICodec<string> text = Codecs.For<string>();

        public ReadOnlyMemory<byte> Encode(string value) => text.Encode(value);

        public string Decode(ReadOnlyMemory<byte> bytes) =>
            text.Decode(bytes) is var command && unknown is not null && command.StartsWith(unknown, StringComparison.Ordinal)
                ? throw new FormatException($"'{command}'\nis unknown.")
                : command;
    }

    private sealed class HashedShop(Release release) : Shop(release), IHashedMachine
    {
        public ulong StateHash => Release.Hash!(Items);
    }

    /// <summary>Version 1 stores items in capitals, and changes the snapshot. "N:" marks a command of version N.</summary>
    private sealed class VersionedShop(Release release) : Shop(release), IVersionedMachine<string>
    {
        private int version;

        public int NewestVersion => Release.NewestVersion!.Value;

        public int VersionOf(string command) => command switch
        {
            "unknown version" => throw new InvalidOperationException("Which version is this?"),
            [var digit, ':', ..] => digit - '0',
            _ => 0,
        };

        public void UseVersion(int version)
        {
            if (Release.FailsToMigrate)
                throw new InvalidOperationException("The migration has a bug.");
            (this.version, Items) = (version, Items.Add($"version {version}"));
        }

        public override string Apply(string command, in Context context) =>
            base.Apply(version >= 1 ? command.ToUpperInvariant() : command, context);

        public override Action<Stream> Freeze()
        {
            var (head, write) = (Enumerable.Repeat((byte)version, version).ToArray(), base.Freeze());
            return stream =>
            {
                stream.Write(head);
                write(stream);
            };
        }

        public override void Restore(Stream snapshot)
        {
            for (var i = 0; i < version; i++)
                Assert.Equal(version, snapshot.ReadByte());
            base.Restore(snapshot);
        }
    }
}

internal class Shop(Release release) : StateMachine<string, string>
{
    public const string Name = "shop";

    public ImmutableList<string> Items { get; protected set; } = [];

    protected Release Release => release;

    public override string Apply(string command, in Context context)
    {
        var more = release.OnApply(command);
        Items = Items.Add(command + release.Stamp);
        return command + more;
    }

    public override Action<Stream> Freeze()
    {
        var frozen = Items;
        return stream =>
        {
            release.OnWrite?.Invoke();
            JsonSerializer.Serialize(stream, frozen);
        };
    }

    public override void Restore(Stream snapshot) => Items = release.FailsToRestore
        ? throw new InvalidDataException("This format is unknown.")
        : JsonSerializer.Deserialize<ImmutableList<string>>(snapshot)!;
}

internal static class ShopCalls
{
    /// <summary>The log is compacted after a few commands.</summary>
    public const string Compacting = "paxos.log { snapshot-every-slots = 10, retain-slots = 2, retain-bytes = 1 }";

    public static IReplicatedMachine<string, string> ShopAt(this SimulatedCluster cluster, string node) =>
        cluster[node].StateMachine<string, string>(Shop.Name);

    public static GroupStatus ShopStatus(this SimulatedCluster cluster, string node) =>
        cluster[node].Status.Groups.Single(group => group.Group == Shop.Name);

    public static async Task<string> ItemsAsync(this SimulatedCluster cluster, string node) =>
        await Eventually.SucceedsAsync(() => cluster.ShopAt(node).QueryAsync((Shop shop) => string.Join(", ", shop.Items)));

    public static async Task<string> StoppedAsync(this SimulatedCluster cluster, string node)
    {
        await cluster.UntilAsync(() => cluster.ShopStatus(node).IsStopped, $"{node} stops");
        Assert.False(cluster[node].Status.IsReady);
        return cluster.ShopStatus(node).Reason!;
    }

    /// <summary>Deploys to each node in turn, and waits until it is ready.</summary>
    public static async Task RollAsync(this SimulatedCluster cluster, Release release, string more = "", params string[] nodes)
    {
        foreach (var node in nodes.Length > 0 ? nodes : cluster.Names)
        {
            await cluster.DeployAsync(node, release.Setup, more);
            await cluster.UntilAsync(() => cluster[node].Status.IsReady, $"{node} is ready");
        }
    }

    public static async Task FillAsync(this SimulatedCluster cluster, string node, int count = 25)
    {
        for (var i = 0; i < count; i++)
            await cluster.ShopAt(node).ApplyAsync("-");
    }

    public static List<string> Lines(this SimulatedCluster cluster, string node, string part) =>
        [.. cluster.LogOf(node).Select(entry => $"{entry.Message}").Where(line => line.Contains(part, StringComparison.Ordinal))];

    /// <summary>Returns the files that an operator moves away: the ordinary snapshots, and those of an orderly stop.</summary>
    public static string[] SnapshotsOfShop(this SimulatedCluster cluster, string node) =>
        [.. cluster.SnapshotsOfShop(node, ""), .. cluster.SnapshotsOfShop(node, ".stop")];

    public static string[] SnapshotsOfShop(this SimulatedCluster cluster, string node, string suffix) =>
        Directory.GetFiles(Path.Combine(cluster.DirectoryOf(node), "snapshots"), $"{Shop.Name}-*.snapshot{suffix}");

    public static string DigestOfShop(this SimulatedCluster cluster, string node) =>
        Path.Combine(cluster.DirectoryOf(node), "snapshots", $"{Shop.Name}.digest");

    /// <summary>Crashes all nodes, and deletes their records, so that the next release replays the log without a check.</summary>
    public static async Task ForgetResultsAsync(this SimulatedCluster cluster)
    {
        await Task.WhenAll(cluster.Names.Select(cluster.CrashAsync));
        foreach (var node in cluster.Names)
            File.Delete(cluster.DigestOfShop(node));
    }

    /// <summary>Crashes the nodes after each has recorded its last slot, and starts them with the release.</summary>
    public static async Task CrashIntoAsync(this SimulatedCluster cluster, Release release, params string[] nodes)
    {
        nodes = nodes.Length > 0 ? nodes : [.. cluster.Names];
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(3));
        await Task.WhenAll(nodes.Select(cluster.CrashAsync));
        foreach (var node in nodes)
            await cluster.DeployAsync(node, release.Setup);
    }
}
