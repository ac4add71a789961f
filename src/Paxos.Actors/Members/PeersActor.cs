using Akka.Actor;
using Akka.Event;
using Paxos.Actors.Monitoring;
using Paxos.Actors.Platforms;
using Paxos.Actors.Reports;
using Paxos.Actors.Roles;
using Paxos.Protocol;
using Paxos.Remoting;

namespace Paxos.Actors.Members;

/// <summary>Logs what this node waits for, its derived notices, which nodes fall silent, and which come back.</summary>
internal sealed class PeersActor(NodeContext node) : UntypedActor, IWithTimers
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly ILoggingAdapter log = Context.GetLogger();
    private readonly LogThrottle outages = new(LogThrottle.TenMinutes, Context.GetLogger(), () => node.Platform.Time.GetElapsedTime(0));
    private readonly Dictionary<NodeId, TimeSpan> knownSince = [];
    private readonly ReadinessLog readiness = new(Logging.GetLogger(Context.System, typeof(ReadinessLog)));

    public ITimerScheduler Timers { get; set; } = null!;

    private static TimeSpan Now => Context.System.Scheduler.MonotonicClock;

    protected override void PreStart() => Timers.StartPeriodicTimer(Tick.Instance, Tick.Instance, Interval);

    protected override void OnReceive(object message)
    {
        if (message is not Tick)
            return;
        // Until the node is running, its phase says which nodes it waits for. So the groups need not be read.
        var status = node.Board.Current is { State: not NodeState.Running } phase
            ? new NodeStatus(node.Settings.Cluster, node.Self.Id, node.Self.Incarnation, phase.State, phase.Reason, Groups: [], Peers: [])
            : node.Status.Read();
        readiness.Observe(status);
        node.Board.Reported.Notices.LogDerived(log);
        if (status.State == NodeState.Running)
            LogPeers(status.Peers);
    }

    private void LogPeers(IReadOnlyList<PeerStatus> current)
    {
        foreach (var removed in knownSince.Keys.Except(current.Select(peer => peer.Id)).ToList())
        {
            knownSince.Remove(removed);
            outages.End(removed.ToString());
        }
        foreach (var peer in current)
            Log(peer);
    }

    private void Log(PeerStatus peer)
    {
        knownSince.TryAdd(peer.Id, Now);
        // A node that has just started has not heard the others yet.
        var silence = peer.HeardAgo ?? Now - knownSince[peer.Id];
        var isSilent = silence >= node.Settings.SilentAfter;
        // The problem is known only after the next attempt to reach the node.
        if (isSilent && peer.Problem is null && silence < node.Settings.SilentAfter + Interval)
            return;
        var tried = peer.Problem is null ? "" : $" It was tried at {peer.Problem}.";
        if (isSilent)
            outages.Warn($"Node {peer.Id} is silent: nothing has been heard from it for {silence.TotalSeconds:F0} s.{tried}", peer.Id.ToString());
        else if (outages.End(peer.Id.ToString()))
            log.Info("Node {0} is heard again.", peer.Id);
    }

    public static Props Props(NodeContext node) => LocalProps.Create(() => new PeersActor(node));
}
