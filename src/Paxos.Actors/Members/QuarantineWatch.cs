using Akka.Actor;
using Akka.Event;
using Paxos.Actors.Monitoring;
using Paxos.Actors.Platforms;
using Paxos.Actors.Roles;
using Paxos.Actors.Transport;
using Paxos.Protocol;
using Paxos.Remoting;
using Paxos.Remoting.Sockets;

namespace Paxos.Actors.Members;

/// <summary>Shows the quarantines between this node and other members, and asks the host for a restart if they leave no quorum.</summary>
/// <remarks>The node keeps running, because to Paxos a quarantine is only lost messages.</remarks>
internal sealed class QuarantineWatch(NodeContext node) : UntypedActor, IWithTimers
{
    private const string Advice = "Restart this node: a new actor system is accepted again.";

    private readonly ILoggingAdapter log = Context.GetLogger();
    private TimeSpan? refusedSince;
    private TimeSpan? cutOffSince;

    public ITimerScheduler Timers { get; set; } = null!;

    private static TimeSpan Now => Context.System.Scheduler.MonotonicClock;

    protected override void PreStart() => Context.System.EventStream.Subscribe(Self, typeof(Quarantine));

    protected override void OnReceive(object message)
    {
        var all = new SortedDictionary<NodeId, Quarantine>();
        foreach (var peer in node.Status.Read().Peers)
        {
            if (node.Remote?.QuarantineWith(peer.Id) is { } quarantine)
                all.Add(peer.Id, quarantine);
        }
        List<NodeId> refusing = [.. all.Keys.Where(peer => all[peer].IsByPeer)];
        List<NodeId> cutOff = [.. all.Keys.Where(peer => !node.Board.Hearing.Hears(peer))];
        var cause = string.Concat(cutOff.Select(peer => $" {all[peer]}"));
        node.Board.Reported.Notices.Replace(
            NoticeTopic.Quarantines, [.. all.Select(each => new Notice($"Node {each.Key}: {each.Value}") { Level = null })], log);
        node.Board.Reported.QuarantineCause = cause;
        if (all.Count > 0)
            Timers.StartSingleTimer(Tick.Instance, Tick.Instance, node.Settings.HeartbeatInterval);

        refusedSince = LeaveNoQuorum(refusing) ? refusedSince ?? Now : null;
        cutOffSince = LeaveNoQuorum(cutOff) ? cutOffSince ?? Now : null;
        // Even if a bypass works. Apps rely on this restart, because it ends the quarantine of their own actors.
        if (Now - refusedSince >= node.Settings.SilentAfter)
        {
            AskForRestart(
                $"These members accept no messages from this actor system any more: {string.Join(", ", refusing)}. The others do not "
                + $"form a quorum. This happens, for example, if Akka.Cluster has removed it. {Advice}");
        }
        else if (Now - cutOffSince >= QuarantineExit.Patience)
        {
            AskForRestart($"This node cannot reach a quorum because of Akka.Remote quarantines.{cause} {Advice}");
        }
        else
        {
            node.Board.Reported.QuarantineRestart = null;
        }
    }

    // Members that are down count as present, because they may come back.
    private bool LeaveNoQuorum(List<NodeId> lost) => lost.Count > 0 && node.Board.Logs.Open.Any(log =>
        log.State.InForce?.Configuration.IsQuorumHeard(node.Self.Id, other => !lost.Contains(other)) != true);

    private void AskForRestart(string reason)
    {
        node.Board.Reported.QuarantineRestart = reason;
        if (!node.Board.Current.IsFinal && node.Board.Quarantined.TrySetResult(reason))
            log.Error("{0}", reason);
    }

    public static Props Props(NodeContext node) => LocalProps.Create(() => new QuarantineWatch(node));
}
