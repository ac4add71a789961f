using System.Collections.Immutable;
using Paxos.Protocol.Log;
using Paxos.Protocol.Membership;
using Paxos.Protocol.Tests.MultiPaxos;

namespace Paxos.Protocol.Tests.Log;

/// <summary>The comparison of replicas between two marks.</summary>
public sealed class QuietDigestTests
{
    private static readonly Configuration Voters = LogCluster.Of(1, "a b c");

    private readonly Node a = new(Three.A);
    private readonly Node b = new(Three.B);

    [Theory]
    [InlineData(6, true)]
    [InlineData(7, false)]
    public void The_digest_covers_an_entry_without_any_effect_from_rules_7_on(ulong rules, bool areEqual)
    {
        var (one, other) = (new ReplicaRig(), new ReplicaRig());
        one.At(0, new Command.UseRules(rules));
        other.At(0, new Command.UseRules(rules));
        one.At(1);
        other.At(2);
        Assert.Equal(areEqual, one.Replica.Digest == other.Replica.Digest);
    }

    [Fact]
    public void A_replica_knows_the_digests_of_its_last_slots_but_not_of_those_before_a_snapshot()
    {
        var (rig, copy) = (new ReplicaRig(), new ReplicaRig());
        List<ulong?> digests = [null];
        for (var slot = 1UL; slot <= 1500; slot++)
        {
            rig.At(slot);
            digests.Add(slot > 1500 - 1024 ? rig.Replica.Digest : null);
        }
        Assert.Equal([.. digests, null], Enumerable.Range(0, 1502).Select(slot => rig.Replica.RecentDigestAt((ulong)slot)));

        copy.At(1);
        copy.Restore(rig.Snapshot());
        Assert.Equal([null, null, digests[1500]], new ulong[] { 1, 1499, 1500 }.Select(copy.Replica.RecentDigestAt));
    }

    [Fact]
    public void A_node_stops_asking_a_member_that_never_answers_until_it_has_restarted()
    {
        Assert.Equal(DigestComparison.MaxAttempts, a.AskUntilQuiet());
        a.Hear(Three.B, boot: 2);
        Assert.Equal(DigestComparison.MaxAttempts, a.AskUntilQuiet());
    }

    [Fact]
    public void A_question_about_a_later_slot_is_answered_when_that_slot_is_applied()
    {
        a.Apply(timeMs: 1);
        Assert.Empty(b.On(Three.A, a.Ask()));
        a.On(Three.B, Assert.Single(b.Apply(timeMs: 2)));
        Assert.Equal([(Three.B, 2UL)], a.Differing);
        Assert.Equal([(Three.A, 2UL)], b.Differing);
        Assert.Equal(0, a.AskUntilQuiet());
    }

    [Fact]
    public void A_difference_ends_when_the_member_is_repaired_and_not_with_a_late_message()
    {
        var late = b.Ask();
        Differ();
        a.On(Three.B, late);
        Assert.NotEmpty(a.Differing);

        var repaired = new Node(Three.B);
        repaired.Apply(timeMs: 1);
        a.On(Three.B, repaired.Ask());
        Assert.Empty(a.Differing);
    }

    [Fact]
    public void A_difference_ends_when_the_member_is_removed()
    {
        Differ();
        a.Members = LogCluster.Of(2, "a c");
        a.Apply(timeMs: 3);
        Assert.Empty(a.Differing);
    }

    private void Differ()
    {
        a.Apply(timeMs: 1);
        b.Apply(timeMs: 2);
        a.On(Three.B, b.Ask());
        Assert.NotEmpty(a.Differing);
    }

    /// <summary>One of a and b. It hears only the other one.</summary>
    private sealed class Node
    {
        private readonly ReplicaRig rig = new();
        private readonly DigestComparison comparison;

        public Node(NodeId id)
        {
            comparison = new DigestComparison(id);
            rig.At(0, new Command.UseRules(7));
            Hear(id == Three.A ? Three.B : Three.A, boot: 1);
        }

        public Configuration Members { get; set; } = Voters;

        public EquatableArray<(NodeId Node, ulong Slot)> Differing { get; private set; }

        public void Hear(NodeId node, ulong boot) => comparison.On(
            new Connectivity(ImmutableSortedDictionary<NodeId, Pong>.Empty.Add(node, new Pong(0, 1, boot, default, default))));

        public StateDigest[] Apply(ulong timeMs)
        {
            rig.At(timeMs);
            return Step(effects => comparison.OnApplied(rig.Replica, Members, effects));
        }

        public StateDigest[] On(NodeId from, StateDigest digest) =>
            Step(effects => comparison.On(from, digest, rig.Replica, Members, effects));

        public StateDigest Ask() => Assert.Single(Step(effects => comparison.OnTimer(rig.Replica, Members, effects)));

        public int AskUntilQuiet()
        {
            var questions = 0;
            for (; questions < 100 && comparison.BeginWait(rig.Replica, Members) is not null; questions++)
                Ask();
            return questions;
        }

        private StateDigest[] Step(Action<Effects> step)
        {
            var effects = new Effects();
            step(effects);
            Assert.Empty(effects.OfType<Diverged>());
            Differing = effects.OfType<Disagreement>().LastOrDefault()?.Nodes ?? Differing;
            return [.. effects.OfType<Effect.Send>().Select(send => (StateDigest)send.Message)];
        }
    }
}
