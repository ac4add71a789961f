using Akka.Actor;
using Paxos.Actors.Exceptions;
using Paxos.Protocol.SingleDecree;

namespace Paxos.Actors.Tests;

public sealed class DecisionBytesSpec
{
    private static readonly string Large = new('v', 60_000);

    [Fact]
    public async Task Calls_are_refused_while_too_many_bytes_are_in_progress()
    {
        await using var cluster = await Cluster.StartedAsync("paxos.decisions.max-in-flight-bytes = 100000", "a");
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
    }

    [Fact]
    public async Task Instances_with_large_values_leave_the_memory_and_keep_their_values()
    {
        await using var cluster = await Cluster.StartedAsync("paxos.decisions { max-loaded-bytes = 100000, idle-after = 1h }", "a");
        var roles = (ActorRefWithCell)await cluster.System("a").ActorSelection("/user/paxos/roles").ResolveOne(Eventually.Bound);
        string[] names = ["one", "two", "three"];
        foreach (var name in names)
            await cluster["a"].DecideAsync(name, name + Large);
        await Eventually.HoldsAsync(() => Loaded() == 1, () => $"{Loaded()} are in memory");

        // Instances that come from the journal count too.
        foreach (var name in names)
            Assert.Equal(name + Large, await cluster["a"].ReadDecisionAsync(name));
        await Eventually.HoldsAsync(() => Loaded() == 1, () => $"{Loaded()} are in memory");

        int Loaded() => roles.Children.Count(child => child.Path.Name.StartsWith("acceptor-", StringComparison.Ordinal));
    }
}
