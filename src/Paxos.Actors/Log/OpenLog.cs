using Akka.Actor;
using Paxos.Actors.Roles;
using Paxos.Actors.Settings;
using Paxos.Protocol;
using Paxos.Protocol.Log;

namespace Paxos.Actors.Log;

/// <summary>A log that is open on this node.</summary>
internal sealed record OpenLog(LogContext Log, IActorRef Supervisor)
{
    /// <summary>The current leader of the log, and which nodes could replace it.</summary>
    public GroupLead Lead
    {
        get
        {
            var board = Log.Board;
            var newest = Log.Group.Configuration;
            return new GroupLead(Log.Group.Group, board.State.Leader, board.State.InForce?.Configuration ?? newest, Lag)
            {
                IsReady = IsReady,
            };

            // A node that is no longer a voter gets no group, even if the group still counts its vote. It would soon lose the group.
            ulong? Lag(NodeId other) =>
                newest.IndexOfVoter(other) >= 0 && board.Learned.TryGetValue(other, out var learned)
                    ? board.Chosen - Math.Min(learned, board.Chosen)
                    : null;
        }
    }

    public void Deliver(Delivery delivery) => Log.Router.Deliver(Log, delivery, Supervisor);

    /// <summary>Asks this node, which leads the log, to let another node lead.</summary>
    public void HandTo(NodeId successor) => Supervisor.Tell(new Delivery(Log.Group.Node.Self.Id, "", new Transfer(0, successor)));

    // Heartbeats name only the first group of the registers.
    private bool IsReady(NodeId other) => Log.Group.Node.Board.Peers.LastOf(other) is not { } peer || (!peer.IsUnready
        && (PaxosSettings.IsRegisterGroup($"{Log.Group.Group}") || peer.Groups.Contains($"{Log.Group.Group}")));
}
