using Akka.Event;
using Paxos.Protocol;
using Paxos.Protocol.Log;

namespace Paxos.Actors.Log;

/// <summary>
/// Hands a group over if its leader's log stays full, as it does on a full or slow disk. Otherwise one sick node would stop all writes.
/// </summary>
/// <remarks>A node with a full log is no successor, so the leader stays if the load is too high for all nodes.</remarks>
internal sealed class FullLogHandover(OpenLog open, ILoggingAdapter logger)
{
    // Leaves time for the handover before the SubmitGate refuses the commands that wait.
    private const ulong PatienceMs = 1000;

    private ulong? dueMs;

    public Connectivity View { private get; set; } = Connectivity.Nobody;

    /// <summary>Call this after each step of the leading role, and regularly while the argument is true.</summary>
    public void Follow(bool leadsFullLog)
    {
        if (!leadsFullLog)
        {
            dueMs = null;
            return;
        }
        var node = open.Log.Group.Node;
        var nowMs = node.Now.MonotonicMs;
        dueMs ??= nowMs + PatienceMs;
        if (nowMs < dueMs)
            return;
        dueMs = null;
        foreach (var (group, successor) in new LeaderHandover(node.Self.Id).Next(View, [open.Lead]))
        {
            logger.Info("Group {0}: handed to {1}, because writes on this node still wait for its snapshot.", group, successor);
            open.HandTo(successor);
        }
    }
}
