using Paxos.Actors.Exceptions;
using Paxos.Actors.Registers;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

public sealed class TypedRegistersSpec
{
    [Fact]
    public Task Concurrent_updates_are_each_applied_once_or_reported_as_contended() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        var updates = await Task.WhenAll(Enumerable.Range(0, 12).Select(i => cluster.Record(cluster.Names[i % 3]).Register<int>("n").UpdateAsync(old => old + 1)));
        Assert.Equal(Enumerable.Range(1, 12), updates.Select(update => update.Value).Order());

        var number = cluster["a"].Register<int>("n");
        var lost = await Assert.ThrowsAsync<NotAppliedException>(() => number.UpdateAsync(
            old =>
            {
                _ = number.WriteAsync(13);
                return old + 100;
            },
            maxAttempts: 1));
        Assert.Equal((NotAppliedReason.Contended, 13), (lost.Reason, (await number.ReadAsync())!.Value));

        var options = new RegisterOptions { Ttl = TimeSpan.FromSeconds(1), IdempotencyKey = "once" };
        Assert.Equal(await number.PutAsync(0, options), await number.PutAsync(0, options));
        await cluster.UntilAsync(async () => await number.ReadAsync() is null, "the register has expired");
    });

    [Fact]
    public Task A_view_outlasts_an_outage_a_reset_and_an_unreadable_value() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync("paxos.log.watch-history-events = 1", nodes: 1);
        await cluster["a"].Register<int>("p/old").WriteAsync(1);
        var view = await cluster.StartApp().Registers.OpenViewAsync<int>("p/");
        Assert.Equal(["p/old"], view.Current.Items.Keys);
        await cluster.CrashAsync("a");
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(30));
        cluster.Pause("app");
        await cluster.Start("a").ReadyAsync();
        await cluster["a"].Registers.DeleteAsync("p/old");
        await cluster["a"].Register<string>("p/bad").WriteAsync("no number");
        var last = await cluster["a"].Register<int>("p/new").WriteAsync(2);
        cluster.Resume("app");

        var state = await view.WaitUntilAsync(state => state.Revision >= last.Version);
        Assert.Equal((last, "p/bad"), (Assert.Single(state.Items).Value, Assert.Single(state.Unreadable).Key));
        var waiting = view.WaitUntilAsync(_ => false);
        await view.DisposeAsync();
        await Assert.ThrowsAsync<ObjectDisposedException>(() => waiting);
    });
}
