using Paxos.Protocol.SingleDecree;

namespace Paxos.Protocol.Tests;

public sealed class VoteGateTests
{
    [Theory]
    [InlineData("imported checked open", 2, "Refuse Vote Hold")]
    [InlineData("imported checked open", 3, "Refuse Vote Hold")]
    [InlineData("imported checked", 2, "Refuse Hold Hold")]
    [InlineData("imported open", 1, "Refuse Hold Hold")]
    [InlineData("checked open", 2, "Refuse Hold Hold")]
    [InlineData("imported checked passed", 2, "Refuse Hold Hold")]
    [InlineData("imported checked open closed", 2, "Refuse Hold Hold")]
    [InlineData("imported checked open closed", 3, "Refuse Refuse Hold")]
    public void A_node_votes_only_in_its_open_epoch_and_with_all_its_earlier_votes(string steps, uint newest, string ofEpochs1To3)
    {
        var gate = new VoteGate();
        var actions = new Dictionary<string, Action>
        {
            ["imported"] = gate.OnImported,
            ["checked"] = gate.OnStoreChecked,
            ["open"] = () => gate.Open(2, hasStore: true),
            ["passed"] = () => gate.Open(2, hasStore: false),
            ["closed"] = gate.Close,
        };

        foreach (var step in steps.Split(' '))
            actions[step]();

        Assert.Equal(ofEpochs1To3, $"{gate.Judge(1, newest)} {gate.Judge(2, newest)} {gate.Judge(3, newest)}");
        Assert.Equal(VoteVerdict.Refuse, gate.Judge(0, newest));
    }

    [Fact]
    public void A_gate_asserts_that_no_vote_is_copied_early_and_no_epoch_returns()
    {
        var gate = new VoteGate();
        Assert.Throws<InvariantException>(() => gate.AssertClosedBelow(3));
        gate.OnImported();
        gate.Open(2, hasStore: true);
        Assert.Throws<InvariantException>(() => gate.AssertClosedBelow(3));

        gate.Close();

        gate.AssertClosedBelow(3);
        Assert.Throws<InvariantException>(() => gate.Open(1, hasStore: true));
    }
}
