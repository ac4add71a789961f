using Paxos.Protocol.MultiPaxos;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

public sealed class TrimmingSpec
{
    [Theory]
    [Trait("Protocol", "paxos")]
    [MemberData(nameof(Simulated.Journals), MemberType = typeof(Simulated))]
    [Trait("Tier", "ci")]
    public Task What_was_accepted_and_is_in_no_snapshot_stays_when_a_journal_that_was_read_back_shrinks(string journal) =>
        VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(journal);
        var leader = await cluster.LeaderAsync();
        var (heir, away) = (cluster.Others(leader)[0], cluster.Others(leader)[1]);
        for (var i = 0; i < 20; i++)
            await cluster[leader].Register<int>($"key/{i}").WriteAsync(i);
        await Eventually.HoldsAsync(() => Applied(away) == Applied(leader) && Applied(heir) == Applied(leader), () => "they are behind");

        // heir accepts this entry, but does not learn that it is chosen.
        cluster.Network.Isolate(away);
        var unheard = cluster.Network.Lose<Chosen>(from: leader, to: heir);
        var before = Applied(heir);
        await cluster[leader].Register<string>("color").WriteAsync("blue");
        await unheard.FiredAsync();
        Assert.Equal(before, Applied(heir));
        await Task.WhenAll(cluster.CrashAsync(leader), cluster.CrashAsync(heir), cluster.CrashAsync(away));
        unheard.Stop();
        cluster.Network.Heal();

        // After this start, heir only trims its log.
        cluster.Start(heir, "paxos.log.snapshot-every-slots = 5\npaxos.log.retain-slots = 2");
        await Eventually.HoldsAsync(() => cluster.FirstRecord(heir) > 1, () => $"nothing went: {cluster[heir].Status}");
        await cluster.CrashAsync(heir);

        cluster.Start(heir);
        cluster.Start(away);
        await cluster.ReadyAsync();
        Assert.Equal("blue", (await cluster[away].Register<string>("color").ReadAsync())?.Value);

        ulong Applied(string node) => cluster[node].Status.Groups[0].Applied;
    });
}
