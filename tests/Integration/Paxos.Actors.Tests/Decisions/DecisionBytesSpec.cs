using Paxos.Actors.Exceptions;
using Paxos.Protocol.SingleDecree;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

public sealed class DecisionBytesSpec
{
    private static readonly string Large = new('v', 60_000);

    [Fact]
    public Task Calls_are_refused_while_too_many_bytes_are_in_progress() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync("paxos.decisions.max-in-flight-bytes = 100000", nodes: 1);
        var held = cluster.Network.Hold<Promise>(to: "a");
        var first = cluster["a"].DecideAsync("one", Large);
        await held.FiredAsync();

        var refused = await Assert.ThrowsAsync<NotAppliedException>(() => cluster["a"].DecideAsync("two", Large));
        Assert.Equal(NotAppliedReason.Overloaded, refused.Reason);
        Assert.Contains("max-in-flight-bytes", refused.Message, StringComparison.Ordinal);

        held.Stop();
        cluster.Network.Release(held);
        Assert.Equal(Large, await first);
        Assert.Equal(Large, await cluster["a"].DecideAsync("two", Large));
    });
}
