using Akka.Actor;
using Paxos.TestKit.Clusters;

namespace Paxos.TestKit.Tests.Clusters;

public sealed class PausedHolderSpec
{
    [Fact]
    [Trait("Tier", "ci")]
    public Task A_former_holder_never_overwrites_a_newer_report() => VirtualTime.RunAsync(seeds: 20, PauseTheHolderAsync<FencedReportWriter>);

    internal static async Task PauseTheHolderAsync<TWriter>()
        where TWriter : ActorBase
    {
        await using var cluster = await SimulatedCluster.StartAsync(nodes: 3);
        var store = new ReportStore();
        cluster.System("a").ActorOf(Props.Create<TWriter>("a", store, cluster.ClockOf("a")));
        await cluster.UntilAsync(() => store.Author == "a", "a writes");
        cluster.System("b").ActorOf(Props.Create<TWriter>("b", store, cluster.ClockOf("b")));

        await VirtualTime.DelayAsync(TimeSpan.FromMilliseconds(VirtualTime.Random.Next(1000)));
        cluster.Pause("a");
        await cluster.UntilAsync(() => store.Author == "b", "b takes over");
        cluster.Resume("a");
        await VirtualTime.DelayAsync(TimeSpan.FromMilliseconds(200));

        Assert.True(store.Author == "b", "a has overwritten the report of b.");
    }
}

/// <summary>Stands in for the app's database.</summary>
public sealed class ReportStore
{
    private ulong highestToken;

    public string? Author { get; private set; }

    public void Write(string author) => Author = author;

    public void Write(string author, ulong token)
    {
        if (token >= highestToken)
            (Author, highestToken) = (author, token);
    }
}
