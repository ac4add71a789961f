using Paxos.Actors;
using Paxos.Actors.Registers;
using Paxos.Actors.StateMachines;
using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.Protocol.MultiPaxos;
using Paxos.TestKit.Charts;
using Paxos.TestKit.Clusters;
using Paxos.TestKit.Scenarios;

namespace Examples;

/// <summary>Uses the members of aca5d01 that have another name or signature today, and that no example uses.</summary>
public sealed class FormerMembersSpec
{
    [Fact]
    public async Task Settings_status_and_registers_have_their_former_names()
    {
        await using var cluster = await PaxosCluster.StartAsync(1, "", null, true, TimeSpan.FromSeconds(60));
        PaxosSettings settings = cluster["a"].Settings;
        HearingSettings hearing = settings.Hearing;
        ClientSettings clients = settings.Log.Clients;
        NodeStatus status = cluster["a"].Status;
        MemberStatus voter = status.Groups[0].Voters[0];
        Assert.True(hearing.Interval > TimeSpan.Zero && clients.MaxPending > 0);
        Assert.Equal((NodeState.Running, new NodeId("a")), (status.State, voter.Id));
        Assert.Equal("lamp", RegisterStores.Register<string>(cluster["a"].Registers, "lamp").Key);
    }

    [Fact]
    public void Records_have_their_former_positions()
    {
        var node = new NodeId("a");
        Assert.True(new Applied(1, 2) is (1, 2));
        Assert.True(new Refused(3, default, node) is (3, _, var leader) && leader == node);
        Assert.True(new Trim(4) is Trim(4));
        Assert.True(new Chosen(default, 5, 6, true) is (_, 5, 6, true));
        Assert.True(new Learned(7) is Learned(7));
        Assert.True((new Incarnation(1) with { Number = UInt128.MaxValue - 1 }) is Incarnation(var number) && number == UInt128.MaxValue - 1);
        Assert.Equal(node, new LogCommand.ExpectApplied(Node: node, Slot: 8).Node);
        Assert.Equal(node, (new LogCommand.ExpectApplied(new NodeId("b"), 8) with { Node = node }).Node);
        var (position, _, turns) = new PlayedStep(9, null!, []);
        Assert.Equal((9, 0), (position, turns.Count));
    }

    [Fact]
    public void A_chart_has_a_width()
    {
        var run = ScenarioLibrary.BuiltIn[0].Run();
        Assert.Equal(MessageChart.Render(run, 50), MessageChart.Render(run, width: 50));
        Assert.NotEqual(MessageChart.Render(run), MessageChart.Render(run, width: 50));
    }

    [Fact]
    public async Task A_test_double_of_a_machine_needs_only_three_members()
    {
        IReplicatedMachine<int, int> machine = new Doubling();
        Assert.Equal(4, await machine.ApplyAsync(2));
    }

    private sealed class Doubling : IReplicatedMachine<int, int>
    {
        public string Name => "doubling";

        public Task<int> ApplyAsync(int command, string? idempotencyKey = null, CancellationToken ct = default) => Task.FromResult(2 * command);

        public Task<TAnswer> QueryAsync<TMachine, TAnswer>(
            Func<TMachine, TAnswer> question, Consistency consistency = Consistency.Linearizable, CancellationToken ct = default)
            where TMachine : StateMachine<int, int> => Task.FromResult(question(Activator.CreateInstance<TMachine>()));
    }
}
