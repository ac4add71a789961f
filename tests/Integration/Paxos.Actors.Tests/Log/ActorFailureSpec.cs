using Akka.Actor;
using Paxos.Actors.Exceptions;
using Paxos.TestKit.Clusters;
using Paxos.TestKit.Runtime;

namespace Paxos.Actors.Tests;

/// <summary>After an unexpected exception in an actor, each call gets a true outcome, and later calls work or liveness fails.</summary>
public sealed class ActorFailureSpec
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    // Each use of the clock is a step at which the actor throws once.
    [Theory]
    [InlineData("a", "a", "LogClientActor")]
    [InlineData("a", "a", "DecisionsActor")]
    [InlineData("a", "a", "MembersActor")]
    [InlineData("a", "a", "WaitsActor")]
    [InlineData("app", "a", "LogClientActor")]
    [InlineData("app", "a", "ReceptionistActor")]
    [InlineData("app", "app", "PaxosClientActor")]
    public Task An_actor_that_throws_during_a_call_starts_afresh(string caller, string process, string actor) =>
        VirtualTime.RunAsync(async () =>
        {
            await using var cluster = await SimulatedCluster.StartAsync(nodes: 1);
            IPaxos paxos = caller == "app" ? cluster.StartApp() : cluster["a"];
            var (clock, step, uses) = (cluster.Running(process).Process.Clock, 0, 0);
            while (step == 0 || (uses >= step && step < 60))
            {
                Assert.Empty(await CallAsync(paxos, $"before{step}"));
                await VirtualTime.DelayAsync(TimeSpan.FromSeconds(5));
                (step, uses) = (step + 1, 0);
                clock.OnUse = () =>
                {
                    if (Step.Current?.ActorType?.Name == actor && ++uses == step)
                        throw new InsufficientMemoryException();
                };

                var failures = await CallAsync(paxos, $"during{step}");

                clock.OnUse = null;
                Assert.All(failures, failure => Assert.True(failure is OutcomeUnknownException or NotAppliedException, $"{failure}"));
                await VirtualTime.DelayAsync(TimeSpan.FromSeconds(1));
                if (cluster["a"].WhyRestartIsNeeded is not null)
                {
                    await cluster.RestartAsync("a");
                    await cluster.ReadyAsync();
                    paxos = caller == "app" ? paxos : cluster["a"];
                    clock = cluster.Running(process).Process.Clock;
                }
            }
            Assert.True(step > 1, "The actor has never thrown.");
        });

    [Theory]
    [InlineData("client-default", false)]
    [InlineData("decisions", false)]
    [InlineData("members", false)]
    [InlineData("hearing", false)]
    [InlineData("peers", false)]
    [InlineData("files", false)]
    [InlineData("quarantine", false)]
    [InlineData("roles/waits", false)]
    [InlineData("roles", true)]
    [InlineData("log-default", true)]
    public Task An_actor_starts_afresh_or_its_node_fails_liveness(string actor, bool needsRestart) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await SimulatedCluster.StartAsync(nodes: 3);
        var node = cluster[await cluster.LeaderAsync()];
        Assert.Empty(await CallAsync(node, "before"));

        (await cluster.System(node.Status.Node.ToString()).ActorSelection($"/user/paxos/{actor}").ResolveOne(Patience)).Tell(Kill.Instance);

        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(5));
        Assert.Equal(needsRestart, node.WhyRestartIsNeeded is not null);
        var failures = await CallAsync(node, "after");
        Assert.Equal(needsRestart, failures.Count > 0);
    });

    // Returns the failures. A write that was refused must not be there, and one that succeeded must.
    private static async Task<List<Exception>> CallAsync(IPaxos paxos, string name)
    {
        List<Exception> failures = [];
        foreach (var key in (string?[])[null, name])
        {
            var register = paxos.Register<int>($"{name}/{key is null}");
            var written = await TryAsync(() => register.PutAsync(1, new() { IdempotencyKey = key }));
            await TryAsync(async () =>
            {
                var isThere = await register.ReadAsync() is not null;
                Assert.True(written is OutcomeUnknownException || isThere == (written is null));
            });
        }
        using var waiting = new CancellationTokenSource();
        var wait = TryAsync(() => paxos.WaitForDecisionAsync(name, waiting.Token));
        if (await TryAsync(() => paxos.DecideAsync(name, "value")) is not null)
            await waiting.CancelAsync();
        await wait;
        if (paxos is PaxosExtension node)
            await TryAsync(() => node.Members.TransferLeadershipAsync(node.Status.Node.ToString()));
        return failures.FindAll(failure => failure is not OperationCanceledException);

        async Task<Exception?> TryAsync(Func<Task> call)
        {
            try
            {
                await call().WaitAsync(Patience, VirtualTime.Clock);
                return null;
            }
            catch (Exception e) when (e is PaxosException or OperationCanceledException)
            {
                failures.Add(e);
                return e;
            }
        }
    }
}
