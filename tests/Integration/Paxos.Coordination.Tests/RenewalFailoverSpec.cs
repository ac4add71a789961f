using Paxos.TestKit.Clusters;

namespace Paxos.Coordination.Tests;

/// <summary>An app's member fails while the other two serve. The timeouts are too short to wait until the app leaves that member.</summary>
public sealed class RenewalFailoverSpec
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(4);

    [Theory]
    [InlineData(true)]
    public Task Sessions_and_locks_outlive_a_member_that_hangs_or_is_cut_off(bool hangs) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        var app = cluster.StartApp();
        await using var held = await app.Lock("l", new LockOptions { Timeout = Timeout }).AcquireAsync();
        // The fault meets each session at another moment between two renewals.
        var sessions = new List<CancellationToken>();
        for (var count = 0; count < 8; count++)
        {
            sessions.Add((await app.Registers.OpenSessionAsync(Timeout)).Ended);
            await VirtualTime.DelayAsync(Timeout / 16);
        }
        var leader = await cluster.LeaderAsync();

        if (hangs)
            cluster.Pause(leader);
        else
            cluster.Network.Partition([leader], [.. cluster.Names.Where(node => node != leader)]);
        await VirtualTime.DelayAsync(Timeout * 2);

        Assert.NotEqual(leader, await cluster.LeaderAsync(except: leader));
        Assert.All(sessions, ended => Assert.False(ended.IsCancellationRequested));
        Assert.True(held.IsHeld);
    });

    [Theory]
    [InlineData(false)]
    [Trait("Tier", "ci")]
    public Task Sessions_and_locks_outlive_a_member_that_hangs_or_is_cut_off_in_more_cases(bool hangs) =>
        Sessions_and_locks_outlive_a_member_that_hangs_or_is_cut_off(hangs);
}
