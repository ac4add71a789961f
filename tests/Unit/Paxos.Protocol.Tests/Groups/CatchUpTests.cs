using Paxos.Protocol.Groups;

namespace Paxos.Protocol.Tests.Groups;

public sealed class CatchUpTests
{
    private readonly CatchUp catchUp = new(patienceMs: 5000, window: 16);

    [Fact]
    public void A_node_serves_when_it_reaches_a_recent_slot_promptly()
    {
        Assert.False(Serves(0));
        catchUp.OnChosen(1000, isFromPeer: true, 0);
        catchUp.OnChosen(1010, isFromPeer: true, 9000);
        catchUp.OnApplied(1000, 10_000);
        Assert.False(Serves(10_000));
        catchUp.OnChosen(1012, isFromPeer: true, 10_050);
        catchUp.OnApplied(1010, 10_100);
        Assert.Equal((true, false), (Serves(15_100), Serves(15_101)));
    }

    [Fact]
    public void A_learner_that_crashes_before_it_reaches_the_chosen_slot_never_serves()
    {
        catchUp.OnChosen(9, isFromPeer: true, 0);
        catchUp.OnApplied(9, 0);
        catchUp.OnChosen(10, isFromPeer: true, 0);
        Assert.True(Serves(0));
        catchUp.OnLearnerStopped();
        Assert.False(Serves(0));
        catchUp.OnApplied(9, 1);
        Assert.False(Serves(1));
    }

    private bool Serves(long nowMs) => catchUp.Reason(GroupId.Default, isFollower: true, nowMs) is null;
}
