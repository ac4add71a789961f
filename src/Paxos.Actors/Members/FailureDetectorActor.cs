using System.Diagnostics.CodeAnalysis;
using Akka.Actor;
using Paxos.Actors.Platforms;
using Paxos.Actors.Roles;
using Paxos.Actors.State;
using Paxos.Actors.Transport;
using Paxos.Actors.Wire;
using Paxos.Protocol;
using Paxos.Protocol.Membership;
using Paxos.Protocol.SingleDecree;
using Paxos.Remoting;

namespace Paxos.Actors.Members;

/// <summary>
/// Starts a round of heartbeats. The message goes through the endpoint, behind the answers that wait there. Otherwise a busy node would
/// count peers as silent.
/// </summary>
internal sealed record HeartbeatRound : INoSerializationVerificationNeeded
{
    public static readonly HeartbeatRound Instance = new();
}

internal sealed class FailureDetectorActor : RestartingActor, IWithTimers, IHost
{
    private readonly NodeContext node;
    private readonly GroupId group;
    private readonly FailureDetector detector;
    private readonly LogGroup[] ofApps;
    private readonly RoundTrips trips = new();
    private readonly Effects effects = new();
    private readonly Outbox outbox = new();
    private Membership membership;

    public FailureDetectorActor(NodeContext node, Membership membership, GroupId group, int groups)
    {
        this.node = node;
        this.group = group;
        detector = new FailureDetector(
            node.Self.Id,
            (ulong)node.Platform.Random.NextInt64(1, long.MaxValue),
            node.Settings.FailureDetector.PatienceOf(groups),
            node.NewestRules,
            [.. node.Board.Logs.All.Select(log => new MachineVersion(log.Group, log.NewestVersion))]);
        ofApps = [.. node.Board.Logs.All.Where(log => log.AppMachine is not null)];
        Follow(membership);
        NoteWithheld();
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private Connectivity View => detector.View with { Distant = trips.Distant };

    // The leader gives a joining node its vote unless it lacks decisions.
    private bool WouldStopDecisions => membership.Current.Joining.Contains(node.Self.Id)
        && !node.Board.Disk.HasRoom(node.Self.Id)
        && DecisionHandover.NeedsRoomOfNextVoter(membership.Current, node.Board.ConditionOf);

    protected override void PreStart()
    {
        // Without peers the view never changes, but the proposers must know the rules that this process supports.
        Context.Parent.Tell(new ConnectivityChanged(View));
        Self.Tell(HeartbeatRound.Instance);
    }

    protected override Type? KindOfFact(object message) => message is Membership ? typeof(Membership) : null;

    protected override void Handle(object message)
    {
        if (message is RoundDue)
        {
            Context.Parent.Tell(HeartbeatRound.Instance);
            return;
        }
        detector.LacksDecisions = node.Board.Decisions.Lacks(membership.Current, node.Self.Id) || WouldStopDecisions;
        // The other nodes may wait for the end of a check.
        if (detector.Withheld.Count > 0)
            NoteWithheld();
        var changed = message switch
        {
            HeartbeatRound => OnRound(),
            ProcessEnded ended => detector.OnEnded(ended.Node),
            Membership next => Follow(next),
            Delivery delivery => detector.On(delivery.From, delivery.Message, effects),
            _ => false,
        };
        if (message is Delivery { Message: Pong pong, From: var peer })
            changed |= trips.OnPong(peer, pong, node.Now.MonotonicMs);
        outbox.Add(effects, this);
        effects.Clear();
        if (changed)
            Context.Parent.Tell(new ConnectivityChanged(View));
    }

    // Each round schedules the next one, so that a busy node has fewer rounds, and not several at once.
    private bool OnRound()
    {
        Timers.StartSingleTimer(RoundDue.Instance, RoundDue.Instance, node.Settings.FailureDetector.Interval);
        NoteWithheld();
        foreach (var log in node.Board.Logs.All)
        {
            if (log.Shapes is { } shapes)
                detector.Announce(log.Group, shapes.OnRound(log, node.Self.Id, detector.View));
        }
        return detector.OnRound(effects);
    }

    private void NoteWithheld() =>
        detector.Withheld = new([.. ofApps.Where(log => log.Board.UncheckedUntil > 0).Select(log => log.Group)]);

    // A node that is not asked any more counts as silent from the next round on.
    [MemberNotNull(nameof(membership))]
    private bool Follow(Membership next)
    {
        membership = next;
        detector.SetPeers(next.Listened.Select(member => member.Id));
        return false;
    }

    // Does not use a GroupContext, because another group may need a member that this group does not know.
    void IHost.Send(NodeId to, Message message)
    {
        if (message is Ping ping)
            trips.OnPing(ping, node.Now.MonotonicMs);
        foreach (var member in membership.Listened)
        {
            if (member.Id != to)
                continue;
            node.Transport.Send(
                new NodeEnvelope(node.Settings.Cluster, group, membership.Newest.Epoch, node.Self, member, "", message)
                {
                    Process = node.Process,
                });
        }
    }

    void IHost.StartTimer(Protocol.Timer timer, TimeSpan min, TimeSpan max) { }

    void IHost.StopTimer(Protocol.Timer timer) { }

    void IHost.Tell(Effect.Told told) { }

    private sealed record RoundDue : INoSerializationVerificationNeeded
    {
        public static readonly RoundDue Instance = new();
    }

    public static Props Props(NodeContext node, Membership membership, GroupId group, int groups) =>
        LocalProps.Create(() => new FailureDetectorActor(node, membership, group, groups));
}
