using Akka.Actor;
using Akka.Cluster;
using Akka.Hosting;
using Paxos.Actors;
using Paxos.Actors.Decisions;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Members;
using Paxos.Actors.Monitoring;
using Paxos.Actors.Registers;
using Paxos.Actors.Settings;
using Paxos.Actors.StateMachines;
using Paxos.Actors.Transport;
using Paxos.Actors.Wire;
using Paxos.Coordination;
using Paxos.Hosting;
using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.Protocol.MultiPaxos;
using Paxos.Protocol.Raft;
using Paxos.Protocol.SingleDecree;
using Paxos.TestKit;
using Paxos.TestKit.Animations;
using Paxos.TestKit.Charts;
using Paxos.TestKit.Checking;
using Paxos.TestKit.Checking.Log;
using Paxos.TestKit.Checking.Moves;
using Paxos.TestKit.Clusters;
using Paxos.TestKit.Histories;
using Paxos.TestKit.Network;
using Paxos.TestKit.Protocols;
using Paxos.TestKit.Scenarios;
using Paxos.TestKit.Simulation;
using Paxos.ZooKeeper;
using Xunit;
using MemberStatus = Akka.Cluster.MemberStatus;
using NodeRoles = System.StringComparison;

namespace Shop;

/// <summary>Imports every namespace, has its own aliases, and calls the members that have an overload for an earlier release.</summary>
public static class AllNamespaces
{
    public static async Task UseAsync(ActorSystem system, AkkaConfigurationBuilder builder, ScenarioRun run)
    {
        Assert.Equal(MemberStatus.Up, Cluster.Get(system).SelfMember.Status);
        Assert.NotEqual(NodeRoles.Ordinal, NodeRoles.OrdinalIgnoreCase);
        NodeStatus status = PaxosExtension.For(system).Status;
        Assert.Equal(NodeState.Running, status.State);
        await Assert.ThrowsAsync<NotAppliedException>(() => PaxosClient.For(system).DecideAsync("color", "blue"));

        await using var plain = await PaxosCluster.StartAsync();
        await using var named = await PaxosCluster.StartAsync(nodes: 3, patience: TimeSpan.FromSeconds(1));
        await using var positional = await PaxosCluster.StartAsync(3, "", null, default);
        await plain.Network.AllFiredAsync();
        Assert.Equal(MessageChart.Render(run, 80), MessageChart.Render(run, maxWidth: 80));
        Assert.Equal(MessageChart.Render(run), MessageChart.Render(run, default));
        Assert.Empty(new LogCommand.ExpectApplied([], 1).Nodes);
        Assert.Null(new LogCommand.ExpectApplied(null!, 1).Nodes);
        var (_, _, rules, _) = new Applied(1, 2, 3);
        Assert.Equal(3UL, rules);
    }
}
