using System.Diagnostics.Metrics;
using Akka.Actor;
using Akka.Persistence;
using Paxos.Actors.Log;
using Paxos.Actors.Monitoring;
using Paxos.Actors.Storage;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

/// <summary>A lasting condition is in the status and in the metric, is logged once, and its notice ends with it.</summary>
public sealed class NoticeConditionsSpec
{
    // Some notices begin only after a minute of failures, and end after a minute without one.
    private static readonly TimeSpan LongerThanQuietTime = TimeSpan.FromMinutes(2);

    private static readonly Dictionary<string, Condition> Conditions = new()
    {
        ["little room"] = new(
            "disk",
            "is near its reserve",
            cluster => cluster.SetFreeSpaceAsync("a", mebibytes: 1500),
            cluster => cluster.SetFreeSpaceAsync("a", mebibytes: 10_000)),
        ["quota"] = new(
            "quota",
            "its quota is 100000",
            cluster => cluster["a"].Registers.WriteAsync("large", new byte[85_000]),
            cluster => cluster["a"].Registers.DeleteAsync("large"),
            "paxos.quota-bytes = 100000"),
        ["failed snapshot"] = new("snapshots", "The snapshot of group default", FailSnapshotsAsync, Heal),
        ["failed end file"] = new("upkeep", "may go unnoticed", FailEndFileAsync, Heal, SpecJournal.Segments),
        ["unknown leader"] = new(
            "rollout",
            "names no voter",
            cluster => cluster.RestartAsync("a", more: "paxos.election.preferred-leaders = [x]"),
            cluster => cluster.RestartAsync("a", more: "paxos.election.preferred-leaders = []")),
        ["failing role"] = new("roles", "fails again and again", StopLearnerRepeatedlyAsync, _ => Task.CompletedTask, Lines: 0),
        ["failed deletion of a log"] = FailedDeletion("log-default/acceptor-*", "log-default/server-*"),
        ["failed deletion of the decisions"] = FailedDeletion("roles/learner*"),
        ["failed small file"] = new("upkeep", "Check the disk and its permissions", FailAddressesAsync, Heal),
        ["stranger"] = new(
            "dropped_messages", "is not one of the members", cluster => JoinAsync(cluster, ""), cluster => cluster.StopAsync("d")),
        ["other cluster"] = new(
            "dropped_messages",
            "it is in cluster 'other'",
            cluster => JoinAsync(cluster, "paxos.cluster = other"),
            cluster => cluster.StopAsync("d")),
        ["group that is not hosted"] = new(
            "dropped_messages",
            "If the group needs this node",
            HostLeasesElsewhereAsync,
            cluster => cluster.RestartAsync("a", more: "paxos.leases = on"),
            Lines: 2),
    };

    public static TheoryData<string> Names => [.. Conditions.Keys];

    [Fact]
    public Task A_disk_with_little_room_has_a_notice_while_it_lasts() => A_condition_has_a_notice_while_it_lasts("little room");

    [Theory]
    [MemberData(nameof(Names))]
    [Trait("Tier", "nightly")]
    public Task A_condition_has_a_notice_while_it_lasts(string name) => VirtualTime.RunAsync(async () =>
    {
        var (topic, words, cause, cure, settings, lines) = Conditions[name];
        // The meters of all clusters in this process have the same name.
        const string id = "notice-conditions";
        await using var cluster = await Simulated.StartAsync($"{settings}\npaxos.cluster = {id}");
        Assert.Empty(RaisedTopics(id));

        await cause(cluster);
        await cluster.NoticedAsync("a", words);
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(6));
        Assert.Equal([topic], RaisedTopics(id));
        Assert.Equal(lines, cluster.CountLines("a", words));

        await cure(cluster);
        await cluster.UntilAsync(() => cluster["a"].Status.Notices is [], "the notice ends", LongerThanQuietTime);
        Assert.Empty(RaisedTopics(id));
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Tier", "ci")]
    public Task The_notice_of_a_long_failing_snapshot_ends_soon_after_its_cause(bool isRepair) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(nodes: 1);
        var log = cluster["a"].Logs.Membership;
        await (isRepair ? FailRepairAsync() : FailSnapshotsAsync(cluster));
        await cluster.NoticedAsync("a", "could not be written");
        await cluster.UntilAsync(() => log.Board.Reported.Counts.SnapshotFailures.Value >= 6, "the tries fail", LongerThanQuietTime);

        await Heal(cluster);

        await cluster.UntilAsync(() => cluster["a"].Status.Notices is [], "the notice ends", TimeSpan.FromSeconds(15));

        async Task FailRepairAsync()
        {
            (await log.Client).Tell(new TakeSnapshot());
            await cluster.UntilAsync(() => log.Board.SnapshotSlot == log.Board.Applied, "a has a snapshot");
            cluster.DiskOf("a").FailSyncs(file: ".snapshot");
            File.WriteAllText(Assert.Single(Directory.GetFiles(Path.Combine(cluster.DirectoryOf("a"), "snapshots"))), "damaged");
        }
    });

    private static async Task FailSnapshotsAsync(SimulatedCluster cluster)
    {
        await cluster["a"].Register<int>("count").WriteAsync(1);
        cluster.DiskOf("a").FailSyncs(file: ".snapshot");
        var client = await cluster.System("a").ActorSelection("/user/paxos/client-default").ResolveOne(TimeSpan.FromSeconds(5));
        client.Tell(new TakeSnapshot());
    }

    private static async Task FailEndFileAsync(SimulatedCluster cluster)
    {
        cluster.DiskOf("a").FailSyncs(file: DurableEndFile.Name);
        await cluster["a"].Register<int>("count").WriteAsync(1);
    }

    private static async Task FailAddressesAsync(SimulatedCluster cluster)
    {
        cluster.DiskOf("a").FailSyncs(file: DataDirectory.AddressesName);
        cluster.Join("d");
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(5));
        await cluster["b"].Members.AddAsync("d");
    }

    private static async Task StopLearnerRepeatedlyAsync(SimulatedCluster cluster)
    {
        for (var second = 0; second < LongerThanQuietTime.TotalSeconds; second++)
        {
            cluster.System("a").ActorSelection("/user/paxos/log-default/learner-*").Tell(PoisonPill.Instance);
            await VirtualTime.DelayAsync(TimeSpan.FromSeconds(1));
        }
    }

    private static Task JoinAsync(SimulatedCluster cluster, string settings)
    {
        cluster.Join("d", settings);
        return VirtualTime.DelayAsync(LongerThanQuietTime);
    }

    private static async Task HostLeasesElsewhereAsync(SimulatedCluster cluster)
    {
        foreach (var node in cluster.Others("a"))
            await cluster.RestartAsync(node, more: "paxos.leases = on");
        await VirtualTime.DelayAsync(LongerThanQuietTime);
    }

    // The role gets the answers of a journal that refuses two deletions, and then accepts one. Its path depends on the protocol.
    private static Condition FailedDeletion(params string[] paths)
    {
        var failure = new DeleteMessagesFailure(new IOException("Permission denied."), toSequenceNr: 0);
        return new("upkeep", "cannot be deleted", cluster => AnswerAsync(cluster, failure, failure), AcceptAsync);

        Task AcceptAsync(SimulatedCluster cluster) => AnswerAsync(cluster, new DeleteMessagesSuccess(toSequenceNr: 0));

        async Task AnswerAsync(SimulatedCluster cluster, params object[] answers)
        {
            foreach (var answer in answers)
            {
                foreach (var path in paths)
                    cluster.System("a").ActorSelection($"/user/paxos/{path}").Tell(answer);
                await VirtualTime.DelayAsync(TimeSpan.FromSeconds(2));
            }
        }
    }

    private static Task Heal(SimulatedCluster cluster)
    {
        cluster.DiskOf("a").Heal();
        return Task.CompletedTask;
    }

    private static List<string> RaisedTopics(string cluster)
    {
        var counts = new Dictionary<string, long>();
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, self) =>
        {
            if (instrument.Name == "paxos.notices")
                self.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<long>((_, value, tags, _) =>
        {
            var labels = tags.ToArray().ToDictionary(tag => tag.Key, tag => $"{tag.Value}");
            if (labels[Attributes.Cluster] == cluster && labels[Attributes.Node] == "a")
                counts[labels[Attributes.Topic]] = value;
        });
        listener.Start();
        listener.RecordObservableInstruments();
        Assert.Equal(Notices.Labels.Select(each => each.Label), counts.Keys);
        return [.. counts.Keys.Where(topic => counts[topic] > 0)];
    }

    private sealed record Condition(
        string Topic,
        string Words,
        Func<SimulatedCluster, Task> Cause,
        Func<SimulatedCluster, Task> Cure,
        string Settings = "",
        int Lines = 1);
}
