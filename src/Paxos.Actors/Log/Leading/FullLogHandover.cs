using Akka.Event;
using Paxos.Protocol.Log;
using Paxos.Protocol.Membership;

namespace Paxos.Actors.Log;

/// <summary>
/// Hands a group over if its leader's log stays full, as it does on a full or slow disk. Otherwise one sick node would stop all writes.
/// </summary>
/// <remarks>A node with a full log is no successor, so the leader stays if the load is too high for all nodes.</remarks>
internal sealed class FullLogHandover(OpenLog open, ILoggingAdapter logger)
{
    // Leaves time for the handover before the SubmitGate refuses the commands that wait.
    private const ulong PatienceMs = 1000;

    // A slow disk makes a little room with each write that ends, and the next command takes it. So a moment with room must not restart
    // the wait. It takes back this multiple of its length, and a log that is full for less than 75 % of the time stays here.
    private const ulong Recovery = 3;

    private ulong fullMs;
    private (ulong AtMs, bool WasFull) last;

    public Connectivity View { private get; set; } = Connectivity.Nobody;

    /// <summary>Call this after each step of the leading role, and regularly while the argument is true.</summary>
    public void Follow(bool leadsFullLog)
    {
        if (!leadsFullLog && !last.WasFull && fullMs == 0)
            return;
        var node = open.Log.Group.Node;
        var nowMs = node.Now.MonotonicMs;
        var elapsedMs = nowMs - last.AtMs;
        fullMs = last.WasFull ? fullMs + elapsedMs : fullMs - Math.Min(fullMs, Recovery * elapsedMs);
        last = (nowMs, leadsFullLog);
        if (!leadsFullLog || fullMs < PatienceMs)
            return;
        fullMs = 0;
        foreach (var (group, successor) in new LeaderHandover(node.Self.Id).Next(View, [open.Lead]))
        {
            logger.Info("Group {0}: handed to {1}, because writes on this node still wait for its snapshot.", group, successor);
            open.HandTo(successor);
        }
    }
}
