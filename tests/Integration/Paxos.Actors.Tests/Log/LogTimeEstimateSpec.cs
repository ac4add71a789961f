using Paxos.Actors.State;
using Paxos.Protocol;

namespace Paxos.Actors.Tests;

public sealed class LogTimeEstimateSpec
{
    private const ulong Start = 1_000_000;

    private readonly LogTimeEstimate estimate;
    private Now now = new(50, Start);

    public LogTimeEstimateSpec() => estimate = new LogTimeEstimate(() => now);

    [Fact]
    public void The_time_passes_in_an_idle_log_whatever_the_wall_clock_does()
    {
        estimate.OnApplied(7000, (1, Start));
        now = new Now(350, 5);
        estimate.OnApplied(7000, (1, Start));

        Assert.Equal(7300UL, estimate.NowMs);
    }

    [Fact]
    public void A_replayed_entry_counts_with_its_age_until_a_new_leader_restarts_the_clock()
    {
        estimate.OnApplied(7000, (1, Start - 2000));
        Assert.Equal(9000UL, estimate.NowMs);

        estimate.OnApplied(7000, (2, 0));
        Assert.Equal(7000UL, estimate.NowMs);
    }

    [Fact]
    public void The_time_stands_still_without_a_quorum()
    {
        estimate.OnApplied(7000, (1, Start));
        now = new Now(150, Start);
        estimate.OnConnectivity(hearsQuorum: false);
        now = new Now(3_600_000, Start);
        Assert.Equal(7100UL, estimate.NowMs);

        estimate.OnConnectivity(hearsQuorum: true);
        now = new Now(3_600_200, Start);
        Assert.Equal(7300UL, estimate.NowMs);
    }

    [Fact]
    public void A_later_entry_of_a_leader_with_a_slow_wall_clock_has_no_age()
    {
        now = new Now(60_000, Start + 60_000);
        estimate.OnApplied(7000, (1, Start - 500_000));
        Assert.Equal(7000UL, estimate.NowMs);
    }
}
