using Paxos.Actors.Exceptions;
using Paxos.Protocol.SingleDecree;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

public sealed class DecisionListSpec
{
    [Theory]
    [InlineData(SpecJournal.Segments)]
    public Task A_node_that_missed_the_decisions_lists_them_page_by_page_but_no_undecided_name(string journal) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(journal);
        Assert.Empty((await cluster["b"].ListDecisionsAsync()).Items);
        var lost = cluster.Network.Lose<Promise>();
        await Assert.ThrowsAsync<NotAppliedException>(() => cluster["a"].DecideAsync("d/15-undecided", "v"));
        lost.Stop();
        await cluster.CrashAsync("c");
        List<string> names = [.. Enumerable.Range(10, 12).Select(number => $"d/{number}")];
        await Task.WhenAll(names.Concat(["c", "e"]).Reverse().Select(name => cluster["a"].DecideAsync(name, new string('v', 60_000))));
        await cluster.CrashAsync("a");
        await cluster.Start("c").ReadyAsync();

        foreach (var (paxos, limit, pages) in ((IPaxos, int, int)[])[(cluster["c"], 1, 12), (cluster.StartApp(), 100, 2)])
        {
            List<Decisions.DecisionPage> all = [await paxos.ListDecisionsAsync("d/", limit: limit)];
            while (all[^1].Next is { } after)
                all.Add(await paxos.ListDecisionsAsync("d/", after, limit));
            Assert.Equal(names, all.SelectMany(page => page.Items).Select(item => item.Name));
            Assert.Equal(pages, all.Count);
        }
        await cluster.CrashAsync("b");
        await Assert.ThrowsAsync<NotAppliedException>(() => cluster["c"].ListDecisionsAsync());
    });

    [Theory]
    [InlineData(SpecJournal.Sqlite)]
    [InlineData(SpecJournal.Sql)]
    [Trait("Tier", "ci")]
    public Task A_node_that_missed_the_decisions_lists_them_page_by_page_but_no_undecided_name_in_more_cases(string journal) =>
        A_node_that_missed_the_decisions_lists_them_page_by_page_but_no_undecided_name(journal);
}
