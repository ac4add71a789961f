using Paxos.Protocol.Log;
using Paxos.Protocol.MultiPaxos;
using Paxos.Protocol.Registers;
using Paxos.Protocol.Tests.Log;

namespace Paxos.Protocol.Tests.MultiPaxos;

public sealed class LeadersAndTimeTests
{
    private const ulong Hour = 3_600_000;
    private static readonly NodeId C = new("c");

    private readonly LogCluster cluster = new("a b c", new LogOptions { EagerSlots = 16, BatchCommands = 1 }) { Rules = _ => LogRules.Newest };

    [Fact]
    public void A_command_with_a_key_is_applied_once_though_a_deposed_leader_s_copy_comes_hours_later()
    {
        cluster.HearAll();
        cluster.Elect("c");
        // The last of the commands in flight is sent again through the next leader.
        cluster.Loses = (from, to, _) => from == C || to == C;
        for (var i = 0; i < 6; i++)
            cluster.Submit("c", Put($"f{i}", "1"));
        cluster.Submit("c", Put("x", "old"));
        cluster.HearAll("a-c", "b-c");
        cluster.Elect("a");
        cluster.Submit("a", Put("x", "old"));
        cluster.Submit("a", new Command.Keyed("another", ReplicaRig.Put("x", "new")));
        cluster.Clock += 2 * Hour;
        cluster.Submit("a", Put("late", "1"));

        cluster.Kill("a");
        cluster.Loses = (_, _, _) => false;
        cluster.HearAll();
        cluster.Elect("b");

        var replica = Replay(cluster["b"]);
        Assert.Equal(2, cluster["b"].Applied.Count(entry => entry.StartsWith("x ", StringComparison.Ordinal)));
        Assert.Equal("new", RegisterAnswer.Decode(replica.Query(new RegisterQuery.Get("x").Encode())).Rows[0].Value.ToString());
    }

    [Fact]
    public void A_session_survives_a_loss_of_quorum_that_lasts_longer_than_its_timeout()
    {
        cluster.HearAll();
        cluster.Elect("a");
        cluster.Submit("a", new Command.Open(5));
        cluster["a"].DueMs = 60_000;
        cluster.Submit("a", "anything");
        Assert.True(cluster["a"].IsRunning(Timer.Tick));

        cluster.Clock += 1000;
        cluster.HearAll("a-b", "a-c", "b-c");
        Assert.False(cluster["a"].IsRunning(Timer.Tick));
        cluster.Clock += Hour;
        cluster.HearAll();
        Assert.True(cluster["a"].IsRunning(Timer.Tick));
        cluster.Clock += 1000;
        cluster.Submit("a", "anything");

        var replica = Replay(cluster["a"]);
        Assert.Equal((1, 2000UL), (replica.SessionCount, replica.TimeMs));
    }

    [Fact]
    public void A_command_with_a_key_is_applied_once_though_the_voters_could_not_write_for_hours()
    {
        var full = new LogCluster("a b c", LogOptions.Default with { QueueWithin = TimeSpan.FromDays(1) }) { Rules = _ => LogRules.Newest };
        full.HearAll();
        full.Elect("a");
        // The disks of b and c are full: they answer pings, and accept nothing.
        full.Loses = (_, _, message) => message is Accepted;
        var call = Put("x", "old");
        full.Submit("b", call);
        full.Submit("b", new Command.Keyed("another", ReplicaRig.Put("x", "new")));
        // This copy waits in the leader's queue.
        full.Clock += 1000;
        full.Submit("b", call);
        for (var i = 0; i < 7; i++)
            full.FireAll(Timer.Retry);
        full.Clock += 2 * Hour;
        full.Loses = (_, _, _) => false;
        full.FireAll(Timer.Retry);
        full.FireAll(Timer.Retry);

        Assert.Equal(2, full["b"].Applied.Count(entry => entry.StartsWith("x ", StringComparison.Ordinal)));
        var replica = Replay(full["b"]);
        Assert.Equal(2UL, replica.Index);
        Assert.InRange(replica.TimeMs, 1000UL, Hour);
    }

    [Fact]
    public void A_command_that_waited_at_the_leader_for_too_long_is_refused_and_never_proposed()
    {
        var slow = new LogCluster("a b c");
        slow.HearAll();
        slow.Elect("a");
        slow.Loses = (_, _, message) => message is Accepted;
        slow.Submit("a", "one");
        slow.Submit("a", "two");
        slow.Submit("a", "waits");
        slow.Clock += (ulong)LogOptions.Default.QueueWithin.TotalMilliseconds + 1;
        slow.Loses = (_, _, _) => false;
        slow.FireAll(Timer.Retry);
        slow.FireAll(Timer.Retry);
        Assert.Equal(["no-op", "one", "two"], slow["b"].Applied);
        Assert.Contains(slow.Delivered, each => each.Message is Refused { Why: Refusal.Overloaded });
    }

    [Fact]
    public void New_rules_are_proposed_once_when_every_member_supports_them()
    {
        var old = new NodeId("b");
        cluster.Rules = node => node == old ? 0 : LogRules.Newest;
        cluster.HearAll();
        cluster.Elect("a");
        cluster.HearAll("a-b");
        Assert.Equal(["no-op"], cluster["a"].Applied);
        cluster.Rules = _ => LogRules.Newest;
        cluster.HearAll();
        Assert.Equal(["no-op", $"use rules {LogRules.Newest} + settings"], cluster["a"].Applied);
        cluster.Kill("a");
        cluster.Elect("c");
        cluster.Restart("a");
        cluster.Submit("b", "one");
        Assert.Equal(["no-op", $"use rules {LogRules.Newest} + settings", "no-op", "one"], cluster["b"].Applied);
    }

    [Fact]
    public void A_node_of_an_older_version_gets_no_vote_once_new_rules_are_used()
    {
        var old = new NodeId("d");
        var joined = new LogCluster("a b c d", configuration: LogCluster.Of(1, "a b c")) { Rules = node => node == old ? 0 : LogRules.Newest };
        joined.HearAll();
        joined.Elect("a");
        joined.Send(C, new NodeId("a"), new Reconfigure(1, LogCluster.Of(2, "a b c", "d").WithJoining([old])));
        joined.Run();
        joined.FireAll(Timer.Retry);
        joined.FireAll(Timer.Retry);
        Assert.Equal(-1, joined["a"].Proposer.Configuration.IndexOfVoter(old));
        joined.Rules = _ => LogRules.Newest;
        joined.Restart("d");
        joined.FireAll(Timer.Retry);
        joined.FireAll(Timer.Retry);
        Assert.Equal(3, joined["a"].Proposer.Configuration.IndexOfVoter(old));
    }

    private static Command.Keyed Put(string key, string value) => new(key, ReplicaRig.Put(key, value));

    private static Replica Replay(LogNode node)
    {
        var rig = new ReplicaRig();
        node.Entries.ForEach(entry => rig.Apply(entry));
        return rig.Replica;
    }
}
