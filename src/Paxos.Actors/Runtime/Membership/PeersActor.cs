using Akka.Actor;
using Akka.Event;
using Paxos.Actors.Monitoring;
using Paxos.Actors.Roles;
using Paxos.Protocol;
using Paxos.Remoting;

namespace Paxos.Actors;

/// <summary>Logs which nodes fall silent and which are heard again.</summary>
internal sealed class PeersActor(NodeContext node) : UntypedActor, IWithTimers
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly ILoggingAdapter log = Context.GetLogger();
    private readonly Dictionary<NodeId, (TimeSpan KnownSince, OutageLog Outage)> peers = [];

    public ITimerScheduler Timers { get; set; } = null!;

    private static TimeSpan Now => Context.System.Scheduler.MonotonicClock;

    protected override void PreStart() => Timers.StartPeriodicTimer(Tick.Instance, Tick.Instance, Interval);

    protected override void OnReceive(object message)
    {
        // Until the node is running, its log says which nodes it waits for.
        if (message is not Tick || node.Board.State != NodeState.Running)
            return;
        var current = node.Status.Read().Peers;
        foreach (var removed in peers.Keys.Except(current.Select(peer => peer.Id)).ToList())
            peers.Remove(removed);
        foreach (var peer in current)
            Log(peer);
    }

    private void Log(PeerStatus peer)
    {
        if (!peers.TryGetValue(peer.Id, out var known))
            peers.Add(peer.Id, known = (Now, new OutageLog()));
        // A node that has just started has not heard the others yet.
        var silence = peer.HeardAgo ?? Now - known.KnownSince;
        var isSilent = silence >= node.Settings.SilentAfter;
        // The problem is known only after the next attempt to reach the node.
        if (isSilent && peer.Problem is null && silence < node.Settings.SilentAfter + Interval)
            return;
        if (!known.Outage.IsDue(isSilent, Now))
            return;
        var tried = peer.Problem is null ? "" : $" It was tried at {peer.Problem}.";
        if (isSilent)
            log.Warning("Node {0} is silent: nothing has been heard from it for {1:F0} s.{2}", peer.Id, silence.TotalSeconds, tried);
        else
            log.Info("Node {0} is heard again.", peer.Id);
    }

    private sealed record Tick : INoSerializationVerificationNeeded
    {
        public static readonly Tick Instance = new();
    }

    public static Props Props(NodeContext node) => Akka.Actor.Props.Create(() => new PeersActor(node));
}
