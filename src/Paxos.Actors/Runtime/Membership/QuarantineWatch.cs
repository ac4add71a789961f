using Akka.Actor;
using Akka.Remote;
using Paxos.Actors.Roles;
using Paxos.Actors.State;
using Paxos.Actors.Transport;
using Paxos.Protocol;

namespace Paxos.Actors;

internal sealed record Quarantined(string Reason) : INoSerializationVerificationNeeded;

/// <summary>
/// Tells its parent if members have quarantined this actor system and no quorum is left. This happens if Akka.Cluster has removed it.
/// </summary>
internal sealed class QuarantineWatch(NodeContext node) : UntypedActor, IWithTimers
{
    private readonly SortedSet<NodeId> quarantinedBy = [];

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart() => Context.System.EventStream.Subscribe(Self, typeof(ThisActorSystemQuarantinedEvent));

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            // Akka.Remote repeats this event with each attempt to reach the member.
            case ThisActorSystemQuarantinedEvent { RemoteAddress: var address } when MemberAt(address) is { } member:
                quarantinedBy.Add(member);
                if (!Timers.IsTimerActive(Check.Instance))
                    CheckLater();
                break;
            case Check when node.Board.Logs.All.All(log => node.Board.HasHeartbeatsOfQuorum(log.State, node.Self)):
                quarantinedBy.Clear();
                break;
            case Check when node.Board.Logs.All.All(OthersAreEnough):
                // The other members are down, and may come back.
                CheckLater();
                break;
            case Check:
                Context.Parent.Tell(new Quarantined(
                    $"These members accept no messages from this actor system any more: {string.Join(", ", quarantinedBy)}. No quorum is left. This happens, "
                    + "for example, if Akka.Cluster has removed it. Restart this node: a new actor system is accepted again."));
                break;
        }
    }

    // Waits, because a member that was heard a moment ago still counts as heard.
    private void CheckLater() => Timers.StartSingleTimer(Check.Instance, Check.Instance, node.Settings.SilentAfter);

    private bool OthersAreEnough(LogGroup log) =>
        log.State.InForce is { Configuration: var configuration } && configuration.IsQuorumHeard(node.Self.Id, other => !quarantinedBy.Contains(other));

    private NodeId? MemberAt(Address address)
    {
        var reachable = AkkaTransport.Reachable(Context.System, address);
        return node.Status.Read().Groups
            .SelectMany(group => group.Voters.Concat(group.Learners))
            .FirstOrDefault(member => AkkaTransport.AddressIn(Context.System, member.Address) == reachable)?.Id;
    }

    private sealed record Check : INoSerializationVerificationNeeded
    {
        public static readonly Check Instance = new();
    }

    public static Props Props(NodeContext node) => Akka.Actor.Props.Create(() => new QuarantineWatch(node));
}
