using Paxos.Actors.Monitoring;

namespace Paxos.AspNetCore.Http;

/// <summary>Tells all watches whether each group has a leader. Any thread may use it.</summary>
/// <remarks>The watches ask at each event, and a status has an entry for each group. So they share an answer for a short time.</remarks>
internal sealed class LeaderCheck(Func<bool> hasLeader, TimeProvider time)
{
    private static readonly TimeSpan MaxAge = TimeSpan.FromSeconds(1);

    private readonly Lock gate = new();
    private (long At, bool HasLeader)? last;

    public static bool AllGroupsAreLed(NodeStatus status) => status.Groups.All(group => group.Leader is not null);

    public bool HasLeader()
    {
        lock (gate)
        {
            if (last is null || time.GetElapsedTime(last.Value.At) >= MaxAge)
                last = (time.GetTimestamp(), hasLeader());
            return last.Value.HasLeader;
        }
    }
}
