using Paxos.Protocol.Log;
using Paxos.Protocol.Tests.MultiPaxos;

namespace Paxos.Protocol.Tests.Log;

public sealed class ReadRoundsTests
{
    private static readonly NodeId Learner = new("d");
    private static readonly Configuration Members = LogCluster.Of(1, "a b c", "d");
    private readonly ReadRounds reads = new() { Pacing = { RoundTripMs = 80 } };

    [Fact]
    public void A_confirmation_counts_for_its_round_and_the_earlier_ones()
    {
        foreach (var id in (ulong[])[1, 2, 3])
            Start(Three.C, id);
        Assert.Empty(Confirm(Three.A, 3));
        Assert.Equal(["ReadConfirmed(1, 10)", "ReadConfirmed(2, 20)"], Confirm(Three.B, 2));
        Assert.Empty(Confirm(Three.C, 2));
        Assert.Equal(["ReadConfirmed(3, 30)"], Confirm(Three.C, 3));
        Assert.False(reads.IsUnderWay);
    }

    [Fact]
    public void A_voter_vouches_only_for_its_own_read_and_counts_once()
    {
        reads.Add(Three.B, 1);
        reads.Add(Learner, 2, isVouched: true);
        Start(Three.C, 3, isVouched: true);
        Assert.Empty(Confirm(Three.C, 1));
        reads.Restart();
        Start(Three.C, 4, isVouched: true);
        Assert.Equal(["ReadConfirmed(4, 40)"], Confirm(Three.A, 2));
    }

    [Fact]
    public void A_learner_cannot_vouch()
    {
        Start(Learner, 1, isVouched: true);
        Assert.Empty(Confirm(Three.A, 1));
    }

    private void Start(NodeId from, ulong id, bool isVouched = false)
    {
        reads.Add(from, id, isVouched);
        Assert.True(reads.TryStart(Members, chosenThrough: 10 * id, default));
    }

    private string[] Confirm(NodeId voter, ulong round)
    {
        var effects = new Effects();
        reads.Confirm(voter, round, effects);
        return [.. effects.Cast<Effect.Send>().Select(send => send.Message.ToString())];
    }
}
