using Paxos.Protocol.Leases;

namespace Paxos.Protocol.Tests.Leases;

public sealed class LeaseHoldTests
{
    private readonly LeaseHold hold = new(timeoutMs: 1000, marginMs: 200);

    [Fact]
    public void An_owner_relies_on_its_lease_from_the_sending_until_the_margin_begins()
    {
        Assert.False(hold.IsValidAt(0));
        hold.OnRenewed(sentMs: 5000, token: 7);
        Assert.Equal((7UL, 5800UL), (hold.Token, hold.ValidUntilMs));
        Assert.True(hold.IsValidAt(5799));
        Assert.False(hold.IsValidAt(5800));
    }

    [Fact]
    public void A_late_answer_to_an_earlier_renewal_does_not_shorten_the_lease()
    {
        hold.OnRenewed(sentMs: 5000, token: 7);
        hold.OnRenewed(sentMs: 5300, token: 7);
        hold.OnRenewed(sentMs: 5100, token: 7);
        Assert.Equal(6100UL, hold.ValidUntilMs);
    }

    [Fact]
    public void An_owner_that_waits_holds_nothing_and_counts_from_its_last_renewal_when_it_wins()
    {
        hold.OnRenewed(sentMs: 5000, token: 0);
        hold.OnRenewed(sentMs: 5300, token: 0);
        Assert.False(hold.IsValidAt(5300));
        hold.OnGranted(token: 9);
        Assert.Equal((9UL, 6100UL), (hold.Token, hold.ValidUntilMs));
        Assert.True(hold.IsValidAt(6099));
        // This renewal was applied before the lease was granted, and its answer is late.
        hold.OnRenewed(sentMs: 5200, token: 0);
        Assert.Equal((9UL, 6100UL), (hold.Token, hold.ValidUntilMs));
    }

    [Fact]
    public void A_grant_without_any_renewal_is_not_enough()
    {
        hold.OnGranted(token: 9);
        Assert.False(hold.IsValidAt(0));
        Assert.False(hold.IsValidAt(5000));
    }

    [Fact]
    public void A_lease_that_has_ended_does_not_come_back()
    {
        hold.OnRenewed(sentMs: 5000, token: 7);
        hold.End();
        Assert.True(hold.HasEnded);
        Assert.False(hold.IsValidAt(5001));
        hold.OnRenewed(sentMs: 5100, token: 7);
        hold.OnGranted(token: 7);
        Assert.False(hold.IsValidAt(5101));
    }

    [Fact]
    public void A_margin_as_long_as_the_timeout_is_refused() =>
        Assert.Throws<ArgumentOutOfRangeException>(() => new LeaseHold(timeoutMs: 1000, marginMs: 1000));
}
