using Akka.Actor;
using Paxos.Actors.Log;
using Paxos.Actors.Members;
using Paxos.Actors.Roles;
using Paxos.Actors.Settings;
using Paxos.Actors.State;
using Paxos.Protocol;
using Paxos.Protocol.Groups;
using Paxos.Protocol.Membership;

namespace Paxos.Actors.Node;

/// <summary>Hosts <see cref="NodeGroups"/> within the endpoint: opens and closes the groups, and balances their leaders.</summary>
internal sealed class GroupHost(
    NodeContext node, LogGroups logs, HostedLogs hosted, IActorContext context, IActorRef formation, IActorRef rosterKeeper)
{
    private readonly Effects effects = new();

    // Null unless the node takes part.
    private NodeGroups? groups;
    private bool hasOpened;
    private Connectivity connectivity = Connectivity.Nobody;
    private IActorRef balancer = ActorRefs.Nobody;
    private int balancers;

    /// <summary>Null until the groups open.</summary>
    public Configuration? Genesis { get; private set; }

    /// <summary>The groups cannot open while this is null.</summary>
    public RosterIs? Roster { get; private set; }

    private IReadOnlyDictionary<GroupId, OpenLog> Open => hosted.Open;

    public void OpenAll(Configuration genesis, Membership membership)
    {
        Genesis = genesis;
        groups = new NodeGroups(
            node.Self, genesis, [.. logs.All.Select(log => log.Group)], id => !PaxosSettings.IsRegisterGroup(id.ToString()));
        groups.OnMembership(membership.Current, membership.Newest, effects);
        OnRoster(Roster!);
        CarryOut();
        hasOpened = true;
    }

    public void OnRoster(RosterIs now)
    {
        Roster = now;
        groups?.OnRoster(now.Roster, now.HeldBack, effects);
    }

    public void OnMembership(Membership now)
    {
        foreach (var log in Open.Values)
            log.Log.Group.Hear(now.Current);
        groups?.OnMembership(now.Current, now.Newest, effects);
    }

    public void OnApplied(ConfigurationApplied applied) =>
        groups?.OnApplied(applied.Group, applied.Configuration, applied.Configurations, effects);

    public void OnStopped(IActorRef supervisor)
    {
        if (hosted.OnStopped(supervisor) is { } group)
            groups?.OnStopped(group, effects);
    }

    public void OnConnectivity(ConnectivityChanged changed)
    {
        connectivity = changed.View;
        foreach (var log in Open.Values)
            log.Supervisor.Tell(changed);
        balancer.Tell(changed);
        context.Child(LeaderHandoverActor.Name).Tell(changed);
    }

    /// <summary>Lets other nodes lead, because this node is about to stop.</summary>
    public void HandOver(TaskCompletionSource done)
    {
        context.Stop(balancer);
        balancer = ActorRefs.Nobody;
        context.ActorOf(LeaderHandoverActor.Props(node.Self.Id, Open.ToDictionary(), connectivity, done), LeaderHandoverActor.Name);
    }

    /// <summary>No group opens again after this call.</summary>
    public void StopAll()
    {
        effects.Clear();
        context.Stop(balancer);
        context.Stop(rosterKeeper);
        hosted.StopAll();
        groups = null;
    }

    /// <summary>Executes the pending effects. The endpoint calls this after each message.</summary>
    public void CarryOut()
    {
        if (effects.Count == 0)
            return;
        List<Effect> pending = [.. effects];
        effects.Clear();
        foreach (var effect in pending)
        {
            switch (effect)
            {
                case GroupStart start:
                    var supervisor = hosted.Start(start, Genesis!).Supervisor;
                    if (hasOpened)
                        supervisor.Tell(new ConnectivityChanged(connectivity));
                    break;
                case StartConfirmed confirmed when Open[confirmed.Group].Log is var shared:
                    shared.Start = shared.Start with { IsKnown = true };
                    break;
                case GroupClosed closed:
                    hosted.Close(closed.Group);
                    break;
                case HeldBackStopped:
                    rosterKeeper.Tell(new GroupsClosed());
                    break;
                case FollowMembers follow:
                    Open[follow.Group].Supervisor.Tell(new Follow(follow.Configurations));
                    break;
                case VoteNeeded needed:
                    Open[needed.Group].Supervisor.Tell(AcceptorNeeded.Instance);
                    break;
                case InForceChanged:
                    ReportInForce();
                    break;
            }
        }
        if (pending.Exists(effect => effect is GroupStart or GroupClosed))
            Balance();
    }

    public void ReportInForce()
    {
        if (groups is not null)
            formation.Tell(new GroupsMoved(groups.InForce));
    }

    private void Balance()
    {
        context.Stop(balancer);
        var spread = logs.Open.Where(log => node.Settings.Log.SpreadLeaders && !log.IsOptional).Select(log => log.Group).ToHashSet();
        var hasPreference = node.Board.Peers.Preferred.Named.Count > 0;
        var moved = logs.Open.Where(log => hasPreference || spread.Contains(log.Group)).Select(log => Open[log.Group]).ToList();
        var isWanted = (hasPreference || spread.Count > 1) && context.Child(LeaderHandoverActor.Name).IsNobody();
        balancer = isWanted ? context.ActorOf(LeaderBalancerActor.Props(node, moved, spread), $"balancer-{++balancers}") : ActorRefs.Nobody;
        balancer.Tell(new ConnectivityChanged(connectivity));
    }
}
