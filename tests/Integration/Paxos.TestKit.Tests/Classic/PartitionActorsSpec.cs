using Akka.Actor;
using Partitions;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Messaging;
using Paxos.Actors.Registers;
using Paxos.Coordination.Messaging;
using Paxos.TestKit.Clusters;

namespace Paxos.TestKit.Tests.Classic;

/// <summary>Plays the gateway for the actors of docs/guide/actors.md, in orders of messages that random faults seldom produce.</summary>
public sealed class PartitionActorsSpec
{
    private static readonly TimeSpan Long = TimeSpan.FromSeconds(3);
    private static readonly NotAppliedException Refusal = new(NotAppliedReason.Overloaded, "Refused.");

    [Fact]
    public Task The_assigner_writes_one_plan_at_a_time_and_pauses_after_a_refusal() => RunAssignerAsync(async (gateway, assigner, _) =>
    {
        assigner.Tell(new Granted("assigner", 1));
        assigner.Tell(Workers(isReset: true));
        var empty = await ExpectPlanAsync(gateway, "");

        assigner.Tell(Workers(isReset: false, "a"));
        assigner.Tell(Workers(isReset: false, "b"));
        await gateway.ExpectNoMsgAsync(Long);
        assigner.Tell(Success(empty));
        var refused = await ExpectPlanAsync(gateway, "ababab");

        assigner.Tell(Failure(refused, Refusal));
        assigner.Tell(Workers(isReset: true, "c"));
        await gateway.ExpectNoMsgAsync(TimeSpan.FromMilliseconds(900));
        assigner.Tell(Success(await ExpectPlanAsync(gateway, "cccccc")));
        await gateway.ExpectNoMsgAsync(Long);
    });

    [Theory]
    [Trait("Tier", "ci")]
    [InlineData(true)]
    [InlineData(false)]
    public Task The_assigner_waits_for_the_next_grant_after_a_loss(bool isTokenStale) => RunAssignerAsync(async (gateway, assigner, _) =>
    {
        assigner.Tell(new Granted("assigner", 1));
        assigner.Tell(Workers(isReset: true, "a"));
        var put = await ExpectPlanAsync(gateway, "aaaaaa");

        if (!isTokenStale)
            assigner.Tell(new GrantLost("assigner", 1));
        assigner.Tell(Failure(put, isTokenStale ? new StaleFencingTokenException("plan", 2) : Refusal));
        assigner.Tell(Workers(isReset: false, "b"));
        await gateway.ExpectNoMsgAsync(Long);

        assigner.Tell(new Granted("assigner", 3));
        Assert.Equal(3UL, (await ExpectPlanAsync(gateway, "ababab")).Options.FencingToken);
    });

    [Theory]
    [Trait("Tier", "ci")]
    [InlineData(true)]
    [InlineData(false)]
    public Task A_restarted_assigner_is_not_misled_by_messages_for_its_former_instance(bool hasFormerWriteFailed) =>
        RunAssignerAsync(async (gateway, assigner, incidents) =>
        {
            assigner.Tell(new Granted("assigner", 1));
            assigner.Tell(Workers(isReset: true, "a"));
            var former = await ExpectPlanAsync(gateway, "aaaaaa");

            assigner.Tell(new Supervisor.Crash());
            assigner.Tell(new Granted("assigner", 1));
            assigner.Tell(Workers(isReset: false, "b"));
            await ExpectRequestsAsync(gateway);
            await gateway.ExpectNoMsgAsync(Long);

            assigner.Tell(Workers(isReset: true, "a", "b"));
            var current = await ExpectPlanAsync(gateway, "ababab");
            assigner.Tell(Workers(isReset: false, "c"));
            assigner.Tell(hasFormerWriteFailed ? Failure(former, Refusal) : Success(former));
            await gateway.ExpectNoMsgAsync(Long);

            assigner.Tell(Success(current));
            await ExpectPlanAsync(gateway, "abcabc");
            Assert.Single(incidents.Restarts);
        });

    [Fact]
    [Trait("Tier", "ci")]
    public Task A_worker_has_partitions_only_while_it_has_its_key_and_a_plan() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await SimulatedCluster.StartAsync(nodes: 1);
        var (gateway, incidents) = (cluster.CreateTestProbe("a"), new Incidents());
        using var console = new StringWriter();
        var worker = incidents.Supervise(cluster.System("a"), Props.Create<Worker>(gateway.Ref, "a", console), "worker");
        var (granted, lost) = (new Granted("workers/a", 0), new GrantLost("workers/a", 0));
        (object Message, string Output)[] steps =
        [
            (lost, ""),
            (new Changed<string[]>("plan", 1, IsReset: true, []), ""),
            (Plan(["a", "b", "a"]), ""),
            (granted, "a has 0 2"),
            (granted, ""),
            (lost, "a has nothing"),
            (Plan(["b", "a"]), ""),
            (granted, "a has 1"),
            (Plan(null), "a has nothing"),
            (Plan(["a"]), "a has 0"),
            (new Supervisor.Crash(), "a has nothing"),
        ];

        foreach (var (message, output) in steps)
        {
            worker.Tell(message);
            await VirtualTime.DelayAsync(TimeSpan.FromMilliseconds(100));
            Assert.Equal(output, $"{console}".TrimEnd());
            console.GetStringBuilder().Clear();
        }
        Assert.Empty(incidents.Unhandled);

        static Changed<string[]> Plan(string[]? plan) =>
            new("plan", 1, IsReset: false, [new("plan", plan is null ? null : new(plan, 1), 1, IsReset: false)]);
    });

    private static Task RunAssignerAsync(Func<SimulatedProbe, IActorRef, Incidents, Task> script) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await SimulatedCluster.StartAsync(nodes: 1);
        var (gateway, incidents) = (cluster.CreateTestProbe("a"), new Incidents());
        var assigner = incidents.Supervise(cluster.System("a"), Props.Create<Assigner>(gateway.Ref, "a"), "assigner");
        await ExpectRequestsAsync(gateway);

        await script(gateway, assigner, incidents);

        Assert.Empty(incidents.Unhandled);
    });

    private static async Task ExpectRequestsAsync(SimulatedProbe gateway)
    {
        await gateway.ExpectMsgAsync<Paxos.Coordination.Messaging.Campaign>();
        await gateway.ExpectMsgAsync<Subscribe<byte[]>>();
        gateway.Reply(new Subscribed("workers/"));
    }

    private static async Task<Put<string[]>> ExpectPlanAsync(SimulatedProbe gateway, string workers)
    {
        var put = await gateway.ExpectMsgAsync<Put<string[]>>();
        Assert.Equal(workers, string.Concat(put.Value));
        return put;
    }

    private static Changed<byte[]> Workers(bool isReset, params string[] names) =>
        new("workers/", 1, isReset, [.. names.Select(name => new Change<byte[]>($"workers/{name}", new([], 1), 1, isReset))]);

    private static PutSuccess Success(Put<string[]> put) => new(put.Key, 1) { Request = put.Request };

    private static RequestFailed Failure(Put<string[]> put, Exception cause) => new(put, cause) { Request = put.Request };
}
