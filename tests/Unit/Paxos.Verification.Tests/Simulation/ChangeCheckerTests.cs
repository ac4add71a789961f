using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.Scenarios.Invariants;
using Paxos.Verification.Simulation;

namespace Paxos.Verification.Tests.Simulation;

public sealed class ChangeCheckerTests
{
    [Theory]
    [InlineData(true, null)]
    [InlineData(false, LogInvariant.AcknowledgedIsDurable)]
    internal void A_change_may_be_reported_as_done_when_the_voters_of_the_next_one_have_committed_a_slot(bool hasNext, LogInvariant? breaks)
    {
        var (a, b) = (new Member(new NodeId("a"), default), new Member(new NodeId("b"), default));
        var genesis = new Configuration(1, [a, b], []);
        var change = genesis.PauseHealing(true);
        var invariants = new LogInvariants(genesis, () => 0, new TestedRaft(), new Marks());
        var checker = new ChangeChecker(invariants);
        Commit(1, Entry.Of(change), a, b);
        if (hasNext)
            invariants.ProposesNew(Entry.Of(change.Remove(b.Id)), chosenThrough: 1);
        Commit(2, Entry.NoOp, a);

        checker.CheckDone(change);

        Assert.Equal(breaks, invariants.Broken?.Invariant);

        void Commit(ulong slot, Entry entry, params Member[] holders)
        {
            foreach (var holder in holders)
                invariants.Holds(holder, slot, entry);
            invariants.Chosen(slot, new Ballot(1, a.Id), entry);
            invariants.Applying(a.Id, slot, entry, after: slot - 1, digest: 0);
        }
    }
}
