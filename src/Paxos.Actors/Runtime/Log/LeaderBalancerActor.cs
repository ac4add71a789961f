using Akka.Actor;
using Akka.Event;
using Paxos.Actors.Roles;
using Paxos.Protocol;
using Paxos.Protocol.Log;

namespace Paxos.Actors.Log;

/// <summary>Balances the leaders, so that each node leads about the same number of groups.</summary>
internal sealed class LeaderBalancerActor(NodeContext node, IReadOnlyCollection<OpenLog> logs) : UntypedActor, IWithTimers
{
    private readonly ILoggingAdapter logger = Context.GetLogger();
    private readonly LeaderBalancer balancer = new(node.Self.Id);
    private Connectivity view = Connectivity.Nobody;

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart()
    {
        var interval = node.Settings.Log.SpreadInterval;
        // The start is random, so that the nodes do not all hand groups to the same node at once.
        Timers.StartPeriodicTimer(Round.Instance, Round.Instance, node.Draw(TimeSpan.Zero, interval), interval);
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case ConnectivityChanged changed:
                view = changed.View;
                break;
            case Round:
                OnRound();
                break;
        }
    }

    private void OnRound()
    {
        if (balancer.OnRound(view, [.. logs.Select(log => log.Lead)]) is not var (handed, to))
            return;
        foreach (var log in logs.Where(log => handed.Contains(log.Log.Group.Group)))
        {
            logger.Info("Group {0}: handed to {1}, which leads fewer groups.", log.Log.Group.Group, to);
            log.HandTo(to);
        }
    }

    private sealed record Round : INoSerializationVerificationNeeded
    {
        public static readonly Round Instance = new();
    }

    public static Props Props(NodeContext node, IReadOnlyCollection<OpenLog> logs) => Akka.Actor.Props.Create(() => new LeaderBalancerActor(node, logs));
}
