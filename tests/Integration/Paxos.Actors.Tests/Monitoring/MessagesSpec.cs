using Paxos.Actors.Exceptions;
using Paxos.Actors.Registers;
using Paxos.TestKit.Clusters;
using Paxos.TestKit.Runtime;

namespace Paxos.Actors.Tests;

/// <summary>A message names what has happened, and not a similar event.</summary>
[Trait("Tier", "ci")]
public sealed class MessagesSpec
{
    [Fact]
    public Task A_timeout_is_no_stop() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        var node = await cluster.RestartAsync("a", more: VirtualExecutor.SlowRestore("default", seconds: 60));
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(2));

        var failure = await Assert.ThrowsAsync<NotAppliedException>(() => node.Registers.ReadAsync("k", Consistency.Local));

        Assert.StartsWith("The node is running, but did not answer in time.", failure.Message, StringComparison.Ordinal);
    });

    [Fact]
    public Task Nobody_advises_to_add_a_removed_node() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();

        await cluster["a"].Members.RemoveAsync("c");

        await cluster.UntilAsync(() => HasLogged("If it was removed, stop its process."), "a warns of c");
        Assert.False(HasLogged("members add"));

        bool HasLogged(string words) => cluster.LogOf("a").Any(line => $"{line}".Contains(words, StringComparison.Ordinal));
    });
}
