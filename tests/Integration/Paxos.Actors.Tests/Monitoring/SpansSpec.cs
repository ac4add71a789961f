using System.Collections.Concurrent;
using System.Diagnostics;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

/// <summary>The spans of a command on all nodes, as a listener of the activity source gets them.</summary>
public sealed class SpansSpec
{
    private static readonly byte[] Blue = "blue"u8.ToArray();

    [Fact]
    [Trait("Protocol", "paxos")]
    public Task One_trace_leads_over_remoting_from_the_caller_through_the_leader_and_the_voters_to_the_result() =>
        VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        var leader = await cluster.LeaderAsync();
        var other = cluster.Up.First(id => id != leader);
        var registers = cluster[other].Registers;
        await registers.WriteAsync("lamp", Blue);
        await cluster.AllAppliedAsync();
        using var trace = new Trace();

        await registers.WriteAsync("lamp", Blue);

        await trace.EndedAsync("paxos.propose", 1);
        await trace.EndedAsync("paxos.accept", 3);
        // The read comes first, so that a surplus span has had a round trip in which to appear.
        await registers.ReadAsync("lamp");
        var call = trace.Single("paxos.apply");
        Assert.Equal((trace.Root.SpanId, ActivityKind.Client, other), (call.ParentSpanId, call.Kind, NodeOf(call)));
        Assert.Equal(("default", "paxos"), (call.GetTagItem("paxos.group"), call.GetTagItem("paxos.cluster")));
        var proposal = trace.Single("paxos.propose");
        Assert.Equal((call.SpanId, ActivityKind.Server, leader), (proposal.ParentSpanId, proposal.Kind, NodeOf(proposal)));
        var accepted = trace.All("paxos.accept");
        Assert.All(accepted, accept => Assert.Equal(proposal.SpanId, accept.ParentSpanId));
        Assert.All(accepted, accept => Assert.Equal(proposal.GetTagItem("paxos.slot"), accept.GetTagItem("paxos.slot")));
        Assert.Equal(["a", "b", "c"], accepted.Select(NodeOf).Order());
        Assert.Equal(trace.Root.SpanId, trace.Single("paxos.read").ParentSpanId);
        Assert.All(trace.All(), span => Assert.Equal(ActivityStatusCode.Unset, span.Status));
    });

    [Fact]
    [Trait("Protocol", "paxos")]
    public Task The_trace_of_an_app_that_is_no_member_goes_on_at_the_member() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        var registers = cluster.StartApp().Registers;
        await registers.WriteAsync("lamp", Blue);
        await cluster.AllAppliedAsync();
        using var trace = new Trace();

        await registers.WriteAsync("lamp", Blue);

        await trace.EndedAsync("paxos.propose", 1);
        await trace.EndedAsync("paxos.accept", 3);
        var call = Assert.Single(trace.All("paxos.apply"), span => span.Kind == ActivityKind.Client);
        var served = Assert.Single(trace.All("paxos.apply"), span => span.Kind == ActivityKind.Server);
        var proposal = trace.Single("paxos.propose");
        Assert.Equal(["a", "b", "c"], trace.All("paxos.accept").Select(NodeOf).Order());
        Assert.Equal((trace.Root.SpanId, call.SpanId, served.SpanId), (call.ParentSpanId, served.ParentSpanId, proposal.ParentSpanId));
    });

    [Fact]
    public Task Commands_that_share_a_message_or_a_slot_have_a_link_to_the_span_that_shows_the_rest() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        var registers = cluster[cluster.Others(await cluster.LeaderAsync())[0]].Registers;
        await registers.WriteAsync("lamp", Blue);
        using var trace = new Trace();

        await Task.WhenAll(Enumerable.Range(0, 200).Select(i => registers.WriteAsync($"lamp/{i}", Blue)));

        // The last proposals may end after the calls.
        await Eventually.HoldsAsync(
            () => trace.All("paxos.apply").Length == 200 && Lost().Length == 0, () => string.Join('\n', Lost().Select(span => span.Id)));
        Assert.Contains(trace.All("paxos.apply"), span => span.Links.Any());

        Activity[] Lost()
        {
            var shown = trace.All().Select(span => span.ParentSpanId).ToHashSet();
            return
            [
                .. trace.All("paxos.apply").Concat(trace.All("paxos.propose"))
                    .Where(span => !shown.Contains(span.SpanId) && !span.Links.Any(link => shown.Contains(link.Context.SpanId))),
            ];
        }
    });

    [Fact]
    public Task Without_a_listener_nothing_is_created_or_sent() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        var registers = cluster[cluster.Others(await cluster.LeaderAsync())[0]].Registers;
        var traced = cluster.Network.Watch(envelope => envelope.TraceParent is not null);
        // The app has a trace of its own.
        using var root = new Activity("app") { ActivityTraceFlags = ActivityTraceFlags.Recorded }.Start();

        await registers.WriteAsync("lamp", Blue);

        Assert.False(Actors.Reports.Spans.AreWanted);
        Assert.Equal(0, traced.Fired);
        using var trace = new Trace();
        await registers.WriteAsync("lamp", Blue);
        Assert.NotEqual(0, traced.Fired);
    });

    [Fact]
    public Task A_call_that_fails_says_why() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        var caller = cluster.Others(await cluster.LeaderAsync())[0];
        cluster.Network.Isolate(caller);
        using var trace = new Trace();

        var failed = await Assert.ThrowsAnyAsync<Exceptions.PaxosException>(() => cluster[caller].Registers.WriteAsync("lamp", Blue));

        var call = trace.Single("paxos.apply");
        Assert.Equal((ActivityStatusCode.Error, failed.Message), (call.Status, call.StatusDescription));
        Assert.Equal(failed.GetType().FullName, call.GetTagItem("error.type"));
    });

    private static string? NodeOf(Activity span) => span.GetTagItem("paxos.node")?.ToString();

    /// <summary>A trace of an app, and the spans of Paxos in it that have ended. Spans of other tests are not created.</summary>
    private sealed class Trace : IDisposable
    {
        private readonly ConcurrentQueue<Activity> ended = [];
        private readonly ActivityListener listener;

        public Trace()
        {
            Root = new Activity("app") { ActivityTraceFlags = ActivityTraceFlags.Recorded }.Start();
            listener = new ActivityListener
            {
                ShouldListenTo = source => source.Name == PaxosExtension.MeterName,
                Sample = (ref ActivityCreationOptions<ActivityContext> options) =>
                    options.TraceId == Root.TraceId ? ActivitySamplingResult.AllDataAndRecorded : ActivitySamplingResult.None,
                ActivityStopped = ended.Enqueue,
            };
            ActivitySource.AddActivityListener(listener);
        }

        public Activity Root { get; }

        public Activity[] All(string? name = null) => [.. ended.Where(span => name is null || span.OperationName == name)];

        public Activity Single(string name) => Assert.Single(All(name));

        public Task EndedAsync(string name, int count) =>
            Eventually.HoldsAsync(() => All(name).Length >= count, () => string.Join(", ", ended.Select(span => span.OperationName)));

        public void Dispose()
        {
            listener.Dispose();
            Root.Dispose();
        }
    }
}
