using Paxos.Actors.Exceptions;
using Paxos.Actors.Platforms;

namespace Paxos.Actors.State;

/// <summary>How calls fail when the node's actors have stopped. Nobody would answer them.</summary>
internal static class NodeEnd
{
    /// <summary>Call it before a request is sent, because only then is it certainly not applied.</summary>
    public static void ThrowIfEnded(CancellationToken ended)
    {
        if (ended.IsCancellationRequested)
            throw new NotAppliedException(NotAppliedReason.NotMember, "This node's actor system has ended. Nothing was sent.");
    }

    public static NotAppliedException Unanswered() => new(NotAppliedReason.NoQuorum, "The node stopped before it answered.");

    public static OutcomeUnknownException Unknown() => new("The node stopped before it answered. The call may have been applied.");

    /// <summary>Returns the error of a call without an answer, because the node has ended or one of its actors is stuck.</summary>
    public static PaxosException NoAnswer(bool changes, CancellationToken ended)
    {
        const string Stuck = "The node is running, but did not answer in time. Its state machine or its disk may be blocked.";
        if (ended.IsCancellationRequested)
            return changes ? Unknown() : Unanswered();
        return changes
            ? new OutcomeUnknownException($"{Stuck} The call may have been applied, or may be applied later.")
            : new NotAppliedException(NotAppliedReason.NoQuorum, Stuck);
    }

    /// <summary>Waits for an actor's answer, and returns false if the node ends first.</summary>
    /// <param name="limit">Actors have deadlines of their own. This one matters only if the actor is stuck.</param>
    public static async Task<bool> IsAnsweredAsync(this StatusBoard node, Task answer, TimeSpan limit, CancellationToken ct)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(ct, node.Ended);
        await answer.MayBeAbandoned().WaitAsync(limit, node.Time, either.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!answer.IsCompleted)
            ct.ThrowIfCancellationRequested();
        return answer.IsCompleted;
    }
}
