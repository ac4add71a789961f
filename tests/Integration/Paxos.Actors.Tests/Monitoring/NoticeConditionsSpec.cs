using System.Diagnostics.Metrics;
using Akka.Actor;
using Paxos.Actors.Log;
using Paxos.Actors.Monitoring;
using Paxos.Actors.Storage;
using Paxos.TestKit.Clusters;
using Paxos.TestKit.Runtime;

namespace Paxos.Actors.Tests;

/// <summary>A lasting condition is in the status and in the metric, is logged once, and its notice ends with it.</summary>
public sealed class NoticeConditionsSpec
{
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
    };

    public static TheoryData<string> Names => [.. Conditions.Keys];

    [Fact]
    public Task A_disk_with_little_room_has_a_notice_while_it_lasts() => A_condition_has_a_notice_while_it_lasts("little room");

    [Theory]
    [MemberData(nameof(Names))]
    [Trait("Tier", "nightly")]
    public Task A_condition_has_a_notice_while_it_lasts(string name) => VirtualTime.RunAsync(async () =>
    {
        var (topic, words, cause, cure, settings) = Conditions[name];
        // The meters of all clusters in this process have the same name.
        var id = $"notices-{Guid.NewGuid():N}";
        await using var cluster = await Simulated.StartAsync($"{settings}\npaxos.cluster = {id}");
        Assert.Empty(RaisedTopics(id));

        await cause(cluster);
        await cluster.NoticedAsync("a", words);
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(6));
        Assert.Equal([topic], RaisedTopics(id));
        Assert.Equal(1, cluster.CountLines("a", words));

        await cure(cluster);
        await cluster.UntilAsync(() => cluster["a"].Status.Notices is [], "the notice ends");
        Assert.Empty(RaisedTopics(id));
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
        string Topic, string Words, Func<SimulatedCluster, Task> Cause, Func<SimulatedCluster, Task> Cure, string Settings = "");
}
