using Paxos.Actors.Exceptions;
using Paxos.Actors.Monitoring;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

internal static class Eventually
{
    public static readonly TimeSpan Bound = TimeSpan.FromSeconds(60);

    // For the probes of Akka's TestKit.
    public const string OfProbes = "akka.test.single-expect-default = 60s";

    public static Task HoldsAsync(Func<bool> condition, Func<string> otherwise) =>
        HoldsAsync(() => Task.FromResult(condition()), otherwise);

    public static async Task HoldsAsync(Func<Task<bool>> condition, Func<string> otherwise)
    {
        var time = VirtualTime.IsRunning ? VirtualTime.Clock : TimeProvider.System;
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(10), time);
        var start = time.GetTimestamp();
        while (!await condition())
        {
            Assert.True(time.GetElapsedTime(start) < Bound, otherwise());
            await timer.WaitForNextTickAsync();
        }
    }

    // For nodes with short timeouts on a busy machine, and only for calls that may happen twice.
    public static async Task<T> SucceedsAsync<T>(Func<Task<T>> call)
    {
        T answer = default!;
        PaxosException? failed = null;
        await HoldsAsync(
            async () =>
            {
                try
                {
                    answer = await call();
                    return true;
                }
                catch (PaxosException e)
                {
                    failed = e;
                    return false;
                }
            },
            () => $"no call succeeded: {failed}");
        return answer;
    }

    // A follower may start an election until it knows that the leader hears a quorum. It learns this in the second round of heartbeats.
    public static async Task AgreeOnLeadersAsync(PaxosExtension[] nodes)
    {
        IEnumerable<NodeStatus> Statuses() => nodes.Select(node => node.Status);
        await HoldsAsync(
            () => Statuses().SelectMany(status => status.Peers).All(peer => peer.Hears?.Count == nodes.Length - 1),
            () => "the nodes do not know that all hear each other");
        await HoldsAsync(
            () => Statuses().SelectMany(status => status.Groups).GroupBy(group => group.Group, group => group.Leader)
                .All(leaders => leaders.Distinct().ToArray() is [not null]),
            () => "the nodes do not agree on who leads");
    }
}
