using Paxos.TestKit.Clusters;

namespace Paxos.Coordination.Tests;

public sealed class LeaseListSpec
{
    [Fact]
    public Task Each_kind_is_listed_page_by_page_with_holders_and_waiters() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        var app = cluster.StartApp();
        var held = await Task.WhenAll(((string[])["y", "", "x"]).Select(name => cluster["a"].Lock(name).AcquireAsync()));
        await cluster["c"].Election("x").CampaignAsync("mine");
        var waiting = cluster["b"].Lock("y").AcquireAsync();
        await cluster.UntilAsync(async () => await app.ListLocksAsync("y") is { Items: [{ Waiting: 1 }] }, "b waits");

        var first = await app.ListLocksAsync(limit: 1);
        var rest = await app.ListLocksAsync(after: first.Next, limit: 2);
        Assert.Equal(["", "x", "y"], first.Items.Concat(rest.Items).Select(item => item.Name));
        Assert.Equal((null, held[0].Token), (rest.Next, rest.Items[1].Token));
        await held[0].DisposeAsync();
        await waiting;
        Assert.Equal(Assert.Single(rest.Items[1].Waiters), Assert.Single((await cluster["c"].ListLocksAsync("y")).Items).Holder);
        Assert.Equal("mine", Assert.Single((await app.ListElectionsAsync()).Items).Value);
        Assert.Empty((await app.ListLeasesAsync()).Items);
    });
}
