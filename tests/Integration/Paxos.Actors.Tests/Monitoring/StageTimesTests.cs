using System.Diagnostics;
using System.Diagnostics.Metrics;
using Akka.Configuration;
using Paxos.Actors.Reports;
using Paxos.Actors.Settings;
using Paxos.Actors.State;
using Paxos.Protocol;

namespace Paxos.Actors.Tests;

public sealed class StageTimesTests : IDisposable
{
    private static readonly Ballot One = new(1, new NodeId("a"));
    private static readonly Ballot Two = new(2, new NodeId("a"));

    private readonly MeterListener listener = new();
    private readonly List<string> measured = [];
    private readonly PaxosMeter meter;
    private readonly StageTimes times;

    public StageTimesTests()
    {
        var cluster = $"stages-{Guid.NewGuid():N}";
        var settings = new PaxosSettings(ConfigurationFactory.ParseString($$"""
            paxos { cluster = "{{cluster}}", node = "a", members { a { address = "127.0.0.1:4053" } } }
            """).WithFallback(PaxosExtension.DefaultConfig()).GetConfig("paxos"));
        listener.InstrumentPublished = (instrument, self) =>
        {
            if (instrument.Name == "paxos.log.stage.duration")
                self.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<double>((_, seconds, tags, _) =>
        {
            var attributes = tags.ToArray().ToDictionary(tag => tag.Key, tag => $"{tag.Value}");
            // Other tests measure too.
            if (attributes["paxos.cluster"] != cluster)
                return;
            Assert.InRange(seconds, 0, 600);
            measured.Add(attributes["paxos.stage"]);
        });
        listener.Start();
        var board = new StatusBoard(settings, TimeProvider.System, new Paxos.Actors.Monitoring.Notices());
        meter = new PaxosMeter(settings, board, new Member(new NodeId("a"), new Incarnation(1)));
        times = new StageTimes(meter, GroupId.Default);
    }

    public void Dispose()
    {
        listener.Dispose();
        meter.Dispose();
    }

    [Fact]
    public void A_slot_is_measured_once_in_each_stage()
    {
        times.Submitted();
        times.Submitted();
        times.Progressed(One, 5, 4);
        Assert.Equal(["queue"], Measured());
        times.Progressed(One, 5, 4);
        Assert.Empty(Measured());
        times.Progressed(One, 6, 4);
        Assert.Empty(Measured());
        times.Progressed(One, 7, 5);
        times.Progressed(One, 7, 7);
        times.Progressed(One, 7, 7);
        Assert.Equal(["quorum", "quorum", "quorum"], Measured());
        times.Applied(6);
        Assert.Equal(["apply"], Measured());
        times.Completed(Stopwatch.GetTimestamp());
        Assert.Equal(["call"], Measured());
    }

    [Fact]
    public void What_this_node_did_not_propose_or_at_an_earlier_ballot_is_not_measured()
    {
        times.Applied(3);
        times.Submitted();
        times.Progressed(One, 5, 4);
        Assert.Equal(["queue"], Measured());
        times.Progressed(Two, 9, 8);
        times.Applied(5);
        times.Applied(8);
        Assert.Empty(Measured());
        times.Progressed(Two, 9, 9);
        times.Applied(9);
        Assert.Equal(["quorum", "apply"], Measured());
        // The first slot has the same place in the buffer, and the second is beyond the buffer.
        times.Applied(9 + 1024);
        times.Progressed(Two, 9, ulong.MaxValue - 1);
        Assert.Empty(Measured());
    }

    private string[] Measured()
    {
        var now = measured.ToArray();
        measured.Clear();
        return now;
    }
}
