using System.Collections.Immutable;
using System.Diagnostics.Metrics;
using Akka.Event;
using Paxos.Actors.StateMachines;
using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.Protocol.MultiPaxos;
using Paxos.Protocol.Raft;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

/// <summary>One node stores and applies another value than the others, and then the group is quiet.</summary>
public sealed class DifferentReplicasSpec
{
    private static readonly TimeSpan Soon = TimeSpan.FromSeconds(5);
    private static readonly PaxosSetup Setup = PaxosSetup.Empty.WithMachine(Note.Name, () => new Note());

    [Theory]
    [MemberData(nameof(Simulated.Protocols), MemberType = typeof(Simulated))]
    public Task A_replica_with_another_value_in_a_slot_is_found_in_a_quiet_group(string protocol) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await StartAsync($"{protocol}\npaxos.log.snapshot-every-slots = 1");
        var odd = cluster.Others(await cluster.LeaderAsync(group: Note.Name))[0];
        await WriteAnotherValueAsync(cluster, odd);

        await cluster.UntilAsync(() => ReasonOf(cluster, odd) is not null, $"{odd} notices", Soon);
        Assert.Contains("different entries", ReasonOf(cluster, odd), StringComparison.Ordinal);
        await cluster.UntilAsync(() => cluster.Others(odd).All(node => Names(cluster, node, odd)), "the others notice", Soon);
        Assert.All(cluster.Others(odd), node => Assert.True(cluster[node].Status.IsReady));

        await cluster.RestartAsync(odd);
        await cluster.UntilAsync(
            () => ReasonOf(cluster, odd)?.Contains("differs", StringComparison.Ordinal) == true, $"{odd} notices again", Soon);
    });

    [Theory]
    [MemberData(nameof(Simulated.Protocols), MemberType = typeof(Simulated))]
    public Task Two_replicas_that_differ_both_say_so_until_the_third_decides(string protocol) => VirtualTime.RunAsync(async () =>
    {
        var name = $"differ-{protocol.Split(' ')[^1]}";
        await using var cluster = await StartAsync($"{protocol}\npaxos.cluster = {name}");
        var leader = await cluster.LeaderAsync(group: Note.Name);
        var (odd, away) = (cluster.Others(leader)[0], cluster.Others(leader)[1]);
        await cluster.CrashAsync(away);
        Assert.Equal(0, NodesThatReport(name));
        await WriteAnotherValueAsync(cluster, odd);

        await cluster.UntilAsync(() => Names(cluster, leader, odd) && Names(cluster, odd, leader), "both notice", Soon);
        Assert.Equal(2, NodesThatReport(name));
        Assert.All(cluster.Up, node => Assert.Contains(
            cluster.LogOf(node), line => line is Error && $"{line.Message}".Contains("differs", StringComparison.Ordinal)));
        Assert.All(cluster.Up, node => Assert.Null(ReasonOf(cluster, node)));

        // The third node must get the leader's value.
        cluster.Network.Lose<Entries>(from: odd);
        cluster.Start(away);
        await cluster.UntilAsync(() => ReasonOf(cluster, odd) is not null, $"{odd} stops serving");
        Assert.Null(ReasonOf(cluster, leader));
    });

    [Fact]
    public Task Replicas_that_agree_compare_once_and_then_send_nothing() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await StartAsync("");
        var digests = cluster.Network.Watch<StateDigest>(group: Note.Name);
        await cluster["a"].StateMachine<string, int>(Note.Name).ApplyAsync("crimson");
        await VirtualTime.DelayAsync(Soon);
        var sent = digests.Fired;
        await VirtualTime.DelayAsync(Soon);

        Assert.InRange(sent, 6, 12);
        Assert.Equal(sent, digests.Fired);
        Assert.All(cluster.Names, node => Assert.Empty(cluster[node].Status.Notices));
    });

    private static Task<SimulatedCluster> StartAsync(string settings) =>
        Simulated.StartAsync($"paxos.election.spread-leaders = off\n{settings}", setup: Setup);

    private static string? ReasonOf(SimulatedCluster cluster, string node) =>
        cluster[node].Status.Groups.SingleOrDefault(group => group.Group == Note.Name)?.Reason;

    private static bool Names(SimulatedCluster cluster, string node, string other) =>
        cluster[node].Status.Notices.Any(notice => notice.Contains($"differs from that of {other} (", StringComparison.Ordinal));

    private static long NodesThatReport(string cluster)
    {
        var nodes = 0L;
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, self) =>
        {
            if (instrument.Name == "paxos.log.replicas_differ")
                self.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<long>((_, value, tags, _) =>
            nodes += tags.ToArray().Any(tag => Equals(tag.Value, cluster)) ? value : 0);
        listener.Start();
        listener.RecordObservableInstruments();
        return nodes;
    }

    // The network changes the value on its way to one node.
    private static async Task WriteAnotherValueAsync(SimulatedCluster cluster, string odd)
    {
        var (leader, link) = (await cluster.LeaderAsync(group: Note.Name), cluster.Network.Join());
        cluster.Network.Lose(envelope =>
        {
            if (envelope.To.Id.ToString() != odd || Changed(envelope.Message) is var changed && changed == envelope.Message)
                return false;
            link.Send(envelope with { Message = changed });
            return true;
        });
        await cluster[leader].StateMachine<string, int>(Note.Name).ApplyAsync("crimson");
        await cluster.UntilAsync(async () => await TextAsync(odd) == "emerald", $"{odd} applies another value");
        Assert.Equal("crimson", await TextAsync(leader));

        Task<string> TextAsync(string node) =>
            cluster[node].StateMachine<string, int>(Note.Name).QueryAsync((Note note) => note.Text, Registers.Consistency.Local);
    }

    private static Message Changed(Message message) => message switch
    {
        Accept m => m with { Entry = Changed(m.Entry) },
        AppendEntries m => m with { Entries = m.Entries.Select(each => each with { Entry = Changed(each.Entry) }).ToImmutableArray() },
        _ => message,
    };

    private static Entry Changed(Entry entry)
    {
        var bytes = entry.Value.Bytes.ToArray();
        if (bytes.AsSpan().IndexOf("crimson"u8) is >= 0 and var at)
            "emerald"u8.CopyTo(bytes.AsSpan(at));
        return entry with { Value = new Value(bytes) };
    }

    /// <summary>Its results do not show its state, and it sends no notifications.</summary>
    private sealed class Note : StateMachine<string, int>
    {
        public const string Name = "note";

        public string Text { get; private set; } = "";

        public override int Apply(string command, in Context context)
        {
            Text = command;
            return 0;
        }

        public override Action<Stream> Freeze()
        {
            var frozen = System.Text.Encoding.UTF8.GetBytes(Text);
            return stream => stream.Write(frozen);
        }

        public override void Restore(Stream snapshot)
        {
            using var reader = new StreamReader(snapshot, leaveOpen: true);
            Text = reader.ReadToEnd();
        }
    }
}
