using Paxos.Protocol;
using Paxos.Protocol.Log;

namespace Paxos.Actors.State;

/// <summary>Knows whether anybody on this node may wait for the entries of one log. Any thread may use it.</summary>
/// <remarks>
/// A built-in state machine is reachable only through the log's client and its watches, which both report here. Any other state machine
/// may act while it applies a command, so its log does not ask. A wrong answer delays an entry by <see cref="LogOptions.ChosenWithin"/>.
/// </remarks>
internal sealed class ReplicaAudience
{
    private const ulong IdleAfterMs = 1000;

    // A held Chosen saves a message only if the next Accept follows soon. So this many must have come in quick succession.
    private const int StreamLength = 16;

    private readonly Lock gate = new();
    private ulong idleFromMs;
    private ulong lastVoteMs;
    private int quickVotes;
    private bool isIdle;

    public bool HasWatchers { private get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>Notes a call. Returns true if the leader may be holding back the news of a chosen entry.</summary>
    public bool OnCall(Now now)
    {
        lock (gate)
        {
            var wasIdle = isIdle && now.MonotonicMs < lastVoteMs + IdleAfterMs;
            (isIdle, idleFromMs) = (false, now.MonotonicMs + IdleAfterMs);
            return wasIdle;
        }
    }

    /// <summary>Answers <see cref="LogOptions.CanWait"/>, once for each vote.</summary>
    public bool CanWait(Now now)
    {
        lock (gate)
        {
            var isQuick = now.MonotonicMs <= lastVoteMs + (ulong)LogOptions.ChosenWithin.TotalMilliseconds;
            (quickVotes, lastVoteMs) = (isQuick ? Math.Min(quickVotes + 1, StreamLength) : 0, now.MonotonicMs);
            return isIdle = quickVotes == StreamLength && now.MonotonicMs >= idleFromMs && !HasWatchers;
        }
    }
}
