using Akka.Actor;
using Paxos.Actors.Decisions;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Roles;
using Paxos.Actors.State;

namespace Paxos.Actors.SingleDecree;

/// <summary>Sends the requests for decisions to this node's endpoint, and turns failures into exceptions.</summary>
internal sealed class DecisionCalls(NodeContext node, IActorRef endpoint)
{
    public async Task<Decision.Response> AskAsync(Decision.Request request, CancellationToken ct)
    {
        if (request.Problem is { } problem)
            throw new ArgumentException(problem);
        ct.ThrowIfCancellationRequested();
        NodeEnd.ThrowIfEnded(node.Board.Ended);
        // The actor has a deadline of its own. This timeout matters only if it is stuck.
        using var limit = new CancellationTokenSource(node.Settings.OperationTimeout * 2, node.Settings.Time);
        using var link = ct.UnsafeRegister(static limit => ((CancellationTokenSource)limit!).Cancel(), limit);
        using var ending = node.Board.Ended.UnsafeRegister(static limit => ((CancellationTokenSource)limit!).Cancel(), limit);
        try
        {
            var since = node.Settings.Time.GetTimestamp();
#pragma warning disable RS0030 // Without a timeout, Ask starts no timer.
            var response = await endpoint.Ask<Decision.Response>(request, Timeout.InfiniteTimeSpan, limit.Token).ConfigureAwait(false);
#pragma warning restore RS0030
            if (response is Decision.Failed failed)
                throw ToException(failed);
            if (request is Decision.Decide)
                node.Board.Calls.Wrote(since);
            else
                node.Board.Calls.Read(since);
            return response;
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            throw request is Decision.Decide ? NodeEnd.Unknown() : NodeEnd.Unanswered();
        }
    }

    private static Exception ToException(Decision.Failed failed) => failed.Failure switch
    {
        Decision.Failure.Invalid => new ArgumentException(failed.Message),
        Decision.Failure.Overloaded => new NotAppliedException(NotAppliedReason.Overloaded, failed.Message),
        Decision.Failure.NoQuorum => new NotAppliedException(NotAppliedReason.NoQuorum, failed.Message),
        Decision.Failure.NotMember => new NotAppliedException(NotAppliedReason.NotMember, failed.Message),
        Decision.Failure.Forming => new NotAppliedException(NotAppliedReason.Forming, failed.Message),
        Decision.Failure.QuotaExceeded => new NotAppliedException(NotAppliedReason.QuotaExceeded, failed.Message),
        _ => new OutcomeUnknownException(failed.Message),
    };
}
