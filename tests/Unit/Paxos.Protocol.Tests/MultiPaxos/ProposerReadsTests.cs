using Paxos.Protocol.Log;
using Paxos.Protocol.MultiPaxos;

namespace Paxos.Protocol.Tests.MultiPaxos;

public sealed class ProposerReadsTests : ProposerRig
{
    [Fact]
    public void Reads_wait_until_it_is_open_and_are_confirmed_by_a_quorum_of_their_own_round()
    {
        Lead(open: false);
        Assert.Empty(On(Three.C, new ConfirmRead(1)));
        Assert.Equal(["no tick", .. ToAll("at once Confirm(1.a, 1)"), "at once LeaderIs(a) to a"], On(Three.A, new Applied(1, 0)));
        // This read arrives during a round, so it waits for the next one.
        Assert.Empty(On(Three.B, new ConfirmRead(2)));
        Assert.Empty(On(Three.B, new Confirmed(OneA, 1)));
        Assert.Empty(On(Three.B, new Confirmed(OneA, 1)));
        Assert.Empty(On(Three.C, new Confirmed(OneA, 0)));
        Assert.Empty(On(Three.C, new Confirmed(TwoB, 1)));
        Learned(1);
        Assert.Equal(["at once Confirm(1.a, 1) to a", "at once Confirm(1.a, 1) to c", "retry in 100 to 150 ms"], Fire(Protocol.Timer.Retry));
        Assert.Equal(["at once ReadConfirmed(1, 1) to c", .. ToAll("at once Confirm(1.a, 2)")], On(Three.A, new Confirmed(OneA, 1)));
        Assert.Empty(On(Three.C, new Confirmed(OneA, 1)));
        On(Three.C, new Confirmed(OneA, 2));
        Assert.Equal(["at once ReadConfirmed(2, 1) to b"], On(Three.B, new Confirmed(OneA, 2)));
        Assert.Empty(On(Three.A, new Confirmed(OneA, 2)));
        Assert.Empty(Fire(Protocol.Timer.Retry));
    }

    [Fact]
    public void A_round_of_reads_is_asked_for_again_though_nothing_else_is_under_way()
    {
        Lead();
        Learned(1);
        Assert.Empty(Fire(Protocol.Timer.Retry));
        Assert.Equal([.. ToAll("at once Confirm(1.a, 1)"), "retry in 100 to 150 ms"], On(Three.C, new ConfirmRead(1)));
    }

    [Fact]
    public void Reads_that_were_refused_are_gone_when_it_leads_again()
    {
        Lead();
        On(Three.C, new ConfirmRead(1));
        On(Three.B, new ConfirmRead(2));
        On(Three.B, new Nack(OneA, TwoB));
        Fire(Protocol.Timer.Stand);
        var threeA = new Ballot(3, Three.A);
        On(Three.A, new Promise(threeA, 2, default, 0, 0, 1));
        On(Three.A, new Applied(1, 0));
        On(Three.A, new Promise(threeA, 2, default, 0, 0, 1));
        On(Three.B, new Promise(threeA, 2, default, 0, 0, 1));
        On(Three.A, new Accepted(threeA, 2));
        On(Three.B, new Accepted(threeA, 2));
        On(Three.A, new Applied(2, 0));
        Assert.Equal(ToAll("at once Confirm(3.a, 2)"), On(Three.C, new ConfirmRead(9)));
        On(Three.A, new Confirmed(threeA, 2));
        Assert.Equal(["at once ReadConfirmed(9, 2) to c"], On(Three.B, new Confirmed(threeA, 2)));
        Assert.DoesNotContain(On(Three.B, new Nack(threeA, new Ballot(4, Three.B))), effect => effect.Contains("Refused", StringComparison.Ordinal));
    }
}
