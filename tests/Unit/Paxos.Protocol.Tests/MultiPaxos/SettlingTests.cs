using System.Collections.Immutable;
using Paxos.Protocol.Log;
using Paxos.Protocol.Membership;
using Paxos.Protocol.MultiPaxos;
using Paxos.Protocol.Registers;

namespace Paxos.Protocol.Tests.MultiPaxos;

public sealed class SettlingTests
{
    private static readonly NodeId A = new("a");
    private static readonly NodeId B = new("b");
    private static readonly NodeId C = new("c");
    private static readonly NodeId D = new("d");
    private ulong asked;

    [Fact]
    public void What_was_acknowledged_survives_one_death_after_a_replacement()
    {
        var cluster = new LogCluster("a b c d", configuration: LogCluster.Of(1, "a b c"));
        cluster.Elect("a");
        cluster.Loses = (_, to, _) => to == C;
        for (var i = 0; i < 5; i++)
            cluster.Submit("a", $"acknowledged {i}");
        cluster.FireAll(Timer.Retry);
        // The disk of a is lost. b leads with the vote of c, which cannot fetch what it missed. d is to replace a.
        cluster.Kill("a");
        cluster.Loses = (_, to, message) => message is Entries && to == C;
        cluster.Elect("b");
        var next = LogCluster.Of(2, "b c", "d").WithJoining([D]);
        Assert.Equal(Behind(C), Ask(cluster, B, next));
        Assert.DoesNotContain(cluster["b"].Applied, IsConfiguration);
        cluster.Submit("b", "meanwhile");
        Assert.Equal("meanwhile", cluster["b"].Applied[^1]);

        cluster.Loses = (_, _, _) => false;
        Repeat(cluster);
        Assert.Null(Ask(cluster, B, next));
        Repeat(cluster);
        Assert.Equal(3, cluster["b"].Proposer.Configuration.Voters.Length);
        Assert.Equal(Refusal.Settled, Ask(cluster, B, cluster["b"].Proposer.Configuration)?.Why);

        cluster.Kill("b");
        for (var i = 0; i < 10; i++)
        {
            cluster.FireAll(Timer.Stand);
            cluster.FireAll(Timer.Retry);
        }
        Assert.Contains("acknowledged 4", cluster["c"].Applied);
        Assert.Contains("meanwhile", cluster["d"].Applied);
    }

    [Fact]
    public void The_next_change_waits_until_a_quorum_has_learned_of_the_last_one()
    {
        var cluster = new LogCluster("a b c d", configuration: LogCluster.Of(1, "a b c", "d"));
        cluster.Elect("a");
        Repeat(cluster);
        // Of the new voters, only a learns that the change is chosen.
        cluster.Loses = (_, _, message) => message is Chosen or Entries;
        var second = LogCluster.Of(2, "a b c d");
        Assert.Null(Ask(cluster, A, second));
        Repeat(cluster);
        Assert.Equal(A, cluster["a"].Proposer.Leader);
        Assert.Equal(Behind(B, C, D), Ask(cluster, A, second));
        Assert.Equal(Behind(B, C, D), Ask(cluster, A, LogCluster.Of(3, "a b c")));

        cluster.Loses = (_, _, _) => false;
        Repeat(cluster);
        Assert.Equal(Refusal.Settled, Ask(cluster, A, second)?.Why);
        Assert.Null(Ask(cluster, A, LogCluster.Of(3, "a b c")));
        Assert.Equal("configuration 3: a, b, c", cluster["b"].Applied.Last(IsConfiguration));
    }

    [Fact]
    public void A_new_leader_finds_out_for_itself_whether_the_last_change_is_done()
    {
        var cluster = new LogCluster("a b c d", configuration: LogCluster.Of(1, "a b c", "d"));
        cluster.Elect("a");
        Repeat(cluster);
        var second = LogCluster.Of(2, "a b c d");
        Assert.Null(Ask(cluster, A, second));
        Repeat(cluster);
        cluster.Kill("a");
        cluster.Loses = (_, _, message) => message is Chosen { WantsLearned: true };
        cluster.Elect("b");
        Assert.Equal(Behind(B, C, D).Why, Ask(cluster, B, second)?.Why);
        cluster.Loses = (_, _, _) => false;
        Repeat(cluster);
        Assert.Equal(Refusal.Settled, Ask(cluster, B, second)?.Why);
    }

    // The first voter is the leader. Upper case: the voter is down for good. With "!": it is up, but cannot fetch what it missed.
    [Theory]
    [InlineData("a", "a b", true)]
    [InlineData("a b", "a", true)]
    [InlineData("a b", "b", true)]
    [InlineData("a b C", "a b", true)]
    [InlineData("a b c", "b c", true)]
    [InlineData("a b c!", "a b", true)]
    [InlineData("a b c!", "a c", false)]
    [InlineData("a b c!", "a b c d", true)]
    [InlineData("a b c D", "a b c", true)]
    [InlineData("a b c! d", "a b d", true)]
    [InlineData("a b c! d", "b c d", true)]
    [InlineData("a b c d! E", "a b c d", true)]
    [InlineData("a b c d! E", "b c d E", false)]
    [InlineData("a b c d! e!", "a b c", true)]
    public void A_change_is_made_if_a_quorum_of_its_voters_holds_the_log(string voters, string next, bool isMade)
    {
        var names = voters.ToLowerInvariant().Replace("!", "", StringComparison.Ordinal);
        var behind = voters.Split(' ').Where(voter => voter.EndsWith('!')).Select(voter => new NodeId(voter[..1])).ToHashSet();
        var added = next.ToLowerInvariant().Split(' ').Except(names.Split(' ')).ToList();
        var cluster = new LogCluster(string.Join(' ', [names, .. added]), configuration: LogCluster.Of(1, names, string.Join(' ', added)));
        cluster.Elect("a");
        foreach (var down in voters.Split(' ').Where(voter => char.IsUpper(voter[0])))
            cluster.Kill(down.ToLowerInvariant());
        cluster.Loses = (_, to, message) => behind.Contains(to) && message is Entries or Accept { Slot: 2 };
        cluster.Submit("a", "missed");
        cluster.Submit("a", "more");
        Repeat(cluster);

        var refused = Ask(cluster, A, LogCluster.Of(2, next.ToLowerInvariant()));
        Assert.Equal(isMade ? null : Refusal.Behind, refused?.Why);
        if (!isMade)
            Assert.Contains(behind.First(), refused!.Lacking);
    }

    [Fact]
    public void A_copy_in_memory_does_not_count_and_its_learner_is_told_to_keep_the_log_on_disk()
    {
        var effects = new Effects();
        var learner = new MultiPaxosProtocol().CreateLearner(D, LogCluster.Of(1, "a", "d"), new Replica(new RegisterMachine(), LogSettings.Default), LogOptions.Default, votes: false);
        learner.On(A, new Chosen(new Ballot(1, A), 1, 0, WantsLearned: true, IsToVote: true), default, effects);
        Assert.Contains(effects.OfType<Effect.Send>(), send => send.Message is Learned { IsInMemory: true });
        Assert.Single(effects.OfType<AcceptorWanted>());

        var cluster = new LogCluster("a d", configuration: LogCluster.Of(1, "a", "d"));
        cluster.Elect("a");
        var isTold = false;
        cluster.Loses = (_, to, message) =>
        {
            isTold |= message is Chosen { IsToVote: true };
            return to == D;
        };
        cluster.Send(D, A, new Learned(1, IsInMemory: true));
        Assert.Equal(Behind(D), Ask(cluster, A, LogCluster.Of(2, "a d")));
        Assert.True(isTold);
        cluster.Loses = (_, _, _) => false;
        Repeat(cluster);
        Assert.Null(Ask(cluster, A, LogCluster.Of(2, "a d")));
    }

    private static Refused Behind(params NodeId[] nodes) => new(0, Refusal.Behind, default, nodes.ToImmutableArray());

    [Fact]
    public void A_joining_node_is_asked_again_after_its_promotion_was_given_up()
    {
        var one = new Ballot(1, A);
        var proposer = new Proposer(A, LogCluster.Of(1, "a", "d").WithJoining([D]), new Rounds(10), LogOptions.Default with { PromoteWithin = 0 });
        var heard = new Connectivity(ImmutableSortedDictionary<NodeId, Pong>.Empty.Add(D, new Pong(1, 1, 1, default, default)));
        Three.Effects(effects => proposer.On(heard, default, effects));
        Three.Effects(effects => proposer.OnTimer(Timer.Stand, default, effects));
        Take(A, new Promise(one, 1, default, 0, 0, 0), new Applied(0, 0), new Promise(one, 1, default, 0, 0, 0), new Accepted(one, 1), new Applied(1, 0), new Learned(1));
        // What d has learned is only in its memory.
        Take(D, new Learned(1, IsInMemory: true));
        string[] said = [];
        for (var i = 0; i < 10; i++)
            said = Three.Effects(effects => proposer.OnTimer(Timer.Retry, default, effects));
        Assert.Contains(said, effect => effect.Contains("Chosen", StringComparison.Ordinal));

        void Take(NodeId from, params Message[] messages) =>
            Three.Effects(effects => messages.ToList().ForEach(message => proposer.On(from, message, default, effects)));
    }

    private static bool IsConfiguration(string entry) => entry.StartsWith("configuration", StringComparison.Ordinal);

    private static void Repeat(LogCluster cluster)
    {
        for (var i = 0; i < 10; i++)
            cluster.FireAll(Timer.Retry);
    }

    // Null: the change was made.
    private Refused? Ask(LogCluster cluster, NodeId leader, Configuration next)
    {
        var id = ++asked;
        cluster.Send(leader, leader, new Reconfigure(id, next));
        cluster.Run();
        var client = cluster[leader.ToString()].ToClient;
        for (var i = 0; i < 10 && client.OfType<Refused>().All(refused => refused.Id != id) && cluster[leader.ToString()].Proposer.Configuration.Epoch < next.Epoch; i++)
            cluster.FireAll(Timer.Retry);
        return client.OfType<Refused>().LastOrDefault(refused => refused.Id == id) is { } answer ? answer with { Id = 0, Leader = default } : null;
    }
}
