using Akka.Actor;
using Akka.Event;
using Paxos.Actors.Roles;
using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.Protocol.Membership;
using Paxos.Remoting;

namespace Paxos.Actors.Log;

/// <summary>Hands groups to the preferred leaders, and balances them, so that equal nodes lead about the same number of groups.</summary>
/// <param name="spread">The groups that are balanced.</param>
internal sealed class LeaderBalancerActor(NodeContext node, IReadOnlyCollection<OpenLog> logs, IReadOnlySet<GroupId> spread)
    : UntypedActor, IWithTimers
{
    private readonly ILoggingAdapter logger = Context.GetLogger();
    private readonly LeaderBalancer balancer = new(node.Self.Id, PreferenceOf(node));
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
                balancer.On(view);
                break;
            case Round:
                OnRound();
                break;
        }
    }

    private static LeaderPreference? PreferenceOf(NodeContext node) => node.Settings.Log is { PreferredLeaders.Count: > 0 } log
        ? new(node.Board.Peers.Preferred.Includes, (int)Math.Min(Math.Ceiling(log.PreferredAfter / log.SpreadInterval), int.MaxValue))
        : null;

    private void OnRound()
    {
        List<GroupLead> leads = [.. logs.Select(log => log.Lead with { IsUnbalanced = !spread.Contains(log.Log.Group.Group) })];
        if (balancer.OnRound(view, leads) is not var (handed, to))
            return;
        var preferred = node.Board.Peers.Preferred;
        var why = preferred.Includes(to) && !preferred.Includes(node.Self.Id) ? "is a preferred leader" : "leads fewer groups";
        foreach (var log in logs.Where(log => handed.Contains(log.Log.Group.Group)))
        {
            logger.Info("Group {0}: handed to {1}, which {2}.", log.Log.Group.Group, to, why);
            log.HandTo(to);
        }
    }

    private sealed record Round : INoSerializationVerificationNeeded
    {
        public static readonly Round Instance = new();
    }

    public static Props Props(NodeContext node, IReadOnlyCollection<OpenLog> logs, IReadOnlySet<GroupId> spread) =>
        LocalProps.Create(() => new LeaderBalancerActor(node, logs, spread));
}
