using System.Collections.Immutable;
using System.Text;
using Paxos.Protocol.Log;
using Paxos.Protocol.Registers;

namespace Paxos.Protocol.Tests.Log;

public sealed class HistoryInSnapshotTests
{
    private const string Secret = "an old secret";

    private static readonly HistoryLimits Wide = new(100_000, long.MaxValue);

    [Theory]
    [InlineData(0, 1)]
    [InlineData(3, 1)]
    [InlineData(3, 200_000)]
    [InlineData(9_000, 1)]
    public void A_restored_replica_has_the_same_history(int keys, int valueBytes)
    {
        var written = Begun(Wide);
        var puts = Enumerable.Range(0, keys).Select(i => new RegisterCommand.Put($"ké/{keys - i}", new Value(new byte[valueBytes])));
        var first = puts.Take(3).ToImmutableArray<RegisterCommand>();
        Run(written, [.. puts, new RegisterCommand.Transaction([], first, []), new RegisterCommand.DeletePrefix("ké/")]);

        var read = Restored(written.Snapshot(withHistory: true), Wide);

        Assert.Equal(keys == 0 ? 0 : keys + 2, read.Replica.History.Items.Length);
        Assert.Equal(0UL, read.Replica.History.WholeAfter);
        foreach (var (topic, isPrefix) in new[] { ("", true), ("ké/2", true), ("ké/2", false), ("other", true) })
            Assert.Equal(Seen(written, topic, isPrefix), Seen(read, topic, isPrefix));
        Assert.Equal(written.Snapshot(withHistory: true), read.Snapshot(withHistory: true));
    }

    [Fact]
    public void The_notifications_of_one_command_keep_their_topics_and_their_order()
    {
        Notified[] items = [new(7, "b", Value.FromUtf8("1")), new(7, "", default), new(7, "half \uD83D", Value.FromUtf8("3"))];
        using var stream = new MemoryStream();
        new FrozenHistory(5, items).Write(stream);
        var history = new WatchHistory(Wide);

        stream.Position = 0;
        FrozenHistory.Read(stream, through: 7, history);

        Assert.Equal(items, history.ToArray());
        stream.Position = 0;
        Assert.Throws<FormatException>(() => FrozenHistory.Read(stream, through: 6, history));
    }

    [Theory]
    [InlineData(5, 2, 2)]
    [InlineData(2, 5, 2)]
    [InlineData(5, 0, 0)]
    public void The_limits_of_a_node_change_only_its_history(int ofWriter, int ofReader, int kept)
    {
        var (writer, reader) = (Begun(Wide with { Revisions = ofWriter }), Begun(Wide with { Revisions = ofReader }));
        foreach (var rig in new[] { writer, reader })
            Run(rig, [.. Enumerable.Range(0, 9).Select(i => new RegisterCommand.Put("k", Value.FromUtf8($"{i}")))]);
        Assert.Equal(writer.Snapshot(), reader.Snapshot());

        reader.Restore(writer.Snapshot(withHistory: true));

        Assert.Equal((9 - (ulong)kept, kept), (reader.Replica.History.WholeAfter, reader.Replica.History.Items.Length));
        Assert.Equal(writer.Snapshot(), reader.Snapshot());
    }

    [Fact]
    public void A_view_keeps_the_history_of_its_moment()
    {
        var rig = WithSecret(LogRules.Newest);
        var (view, expected) = (rig.Replica.FreezeWithHistory(), rig.Snapshot(withHistory: true));
        Run(rig, new RegisterCommand.Delete("k"));
        using var stream = new MemoryStream();

        view.Write(stream);

        Assert.Equal(expected, stream.ToArray());
    }

    [Fact]
    public void Under_rules_12_a_snapshot_has_no_history_and_the_first_one_under_rules_13_has_all()
    {
        var rig = WithSecret(rules: 12);
        var old = rig.Snapshot(withHistory: true);
        Assert.Equal(rig.Snapshot(), old);

        rig.At(0, new Command.UseRules(13));

        Assert.Equal(2, Restored(rig.Snapshot(withHistory: true), Wide).Replica.History.Items.Length);
        rig.Restore(old);
        Assert.Equal((2UL, 0), (rig.Replica.History.WholeAfter, rig.Replica.History.Items.Length));
    }

    [Fact]
    public void Neither_a_backup_nor_a_new_cluster_gets_an_overwritten_value()
    {
        var rig = WithSecret(LogRules.Newest);
        using var snapshot = new MemoryStream(rig.Snapshot(withHistory: true));
        using var copy = new MemoryStream();

        ReplicaSnapshot.CopyForNewCluster(snapshot, copy, at: null);

        Assert.Contains(Secret, Encoding.Latin1.GetString(snapshot.ToArray()), StringComparison.Ordinal);
        Assert.DoesNotContain(Secret, Encoding.Latin1.GetString(rig.Snapshot()), StringComparison.Ordinal);
        Assert.Equal(rig.Snapshot(), copy.ToArray());
    }

    [Fact]
    public void Skipped_numbers_empty_the_history()
    {
        var rig = WithSecret(LogRules.Newest);

        rig.At(0, new Command.Skip(1000));

        var (wholeAfter, items) = Restored(rig.Snapshot(withHistory: true), Wide).Replica.History;
        Assert.Equal((1002UL, 0), (wholeAfter, items.Length));
    }

    private static ReplicaRig Begun(HistoryLimits limits, ulong rules = LogRules.Newest)
    {
        var rig = new ReplicaRig(history: limits);
        rig.At(0, new Command.UseRules(rules));
        return rig;
    }

    private static ReplicaRig WithSecret(ulong rules)
    {
        var rig = Begun(Wide, rules);
        Run(rig, new RegisterCommand.Put("k", Value.FromUtf8(Secret)), new RegisterCommand.Put("k", Value.FromUtf8("new")));
        return rig;
    }

    private static ReplicaRig Restored(byte[] snapshot, HistoryLimits limits)
    {
        var rig = new ReplicaRig(history: limits);
        rig.Restore(snapshot);
        return rig;
    }

    private static void Run(ReplicaRig rig, params RegisterCommand[] commands)
    {
        var keyed = commands.Select((command, i) => new Command.Keyed($"{rig.Replica.AppliedSlot}/{i}", command.Encode()));
        rig.Replica.Apply(rig.Replica.AppliedSlot + 1, ReplicaRig.Batch(0, [.. keyed]), new Effects());
    }

    private static List<(ulong, long, string, Value)> Seen(ReplicaRig rig, string topic, bool isPrefix) =>
    [
        .. from item in rig.Replica.History.Items
           from each in item.Set?.About(topic, isPrefix) ?? [(item.Topic, item.Notification)]
           select (item.Index, WatchHistory.SizeOf(item), each.Topic, each.Notification),
    ];
}
