using Akka.Actor;
using Paxos.Actors.Decisions;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Platforms;
using Paxos.Actors.Roles;
using Paxos.Actors.State;
using Paxos.Remoting;

namespace Paxos.Actors.SingleDecree;

/// <summary>Sends the requests for decisions to <see cref="DecisionsActor"/>, and turns failures into exceptions.</summary>
internal sealed class DecisionCalls(NodeContext node, IActorRef endpoint)
{
    public Task<Decision.Response> AskAsync(Decision.Request request, CancellationToken ct) =>
        node.Platform.Observer?.OnCallAsync(CallFor(node, request), SendAsync(request, ct)) ?? SendAsync(request, ct);

    public static AppCall CallFor(NodeContext node, Decision.Request request) =>
        new(request, request is Decision.Decide, node.Settings.OperationTimeout);

    private async Task<Decision.Response> SendAsync(Decision.Request request, CancellationToken ct)
    {
        if (request.Problem is { } problem)
            throw new ArgumentException(problem);
        ct.ThrowIfCancellationRequested();
        NodeEnd.ThrowIfEnded(node.Board.Ended);
        // The actor owns the deadline. But it reads the store, so a disk that hangs would keep it from ending the call.
        using var limit = new CancellationTokenSource(node.Settings.OperationTimeout * 2, node.Settings.Time);
        using var link = ct.UnsafeRegister(static limit => ((CancellationTokenSource)limit!).Cancel(), limit);
        using var ending = node.Board.Ended.UnsafeRegister(static limit => ((CancellationTokenSource)limit!).Cancel(), limit);
        try
        {
            var since = node.Settings.Time.GetTimestamp();
            var receiver = node.Board.Decisions.CallReceiver ?? endpoint;
#pragma warning disable RS0030 // Without a timeout, Ask starts no timer.
            var response = await receiver.Ask<Decision.Response>(request, Timeout.InfiniteTimeSpan, limit.Token).ConfigureAwait(false);
#pragma warning restore RS0030
            if (response is Decision.Failed failed)
                throw ToException(failed);
            if (request is Decision.Decide)
                node.Board.Reported.Calls.Wrote(since);
            else
                node.Board.Reported.Calls.Read(since);
            return response;
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            throw NodeEnd.NoAnswer(request is Decision.Decide, node.Board.Ended);
        }
    }

    public async Task<string> WaitAsync(string name, CancellationToken ct)
    {
        while (true)
        {
            try
            {
                var decided = await AwaitAsync(new Decision.Wait(name, Timeout.InfiniteTimeSpan), ct).ConfigureAwait(false);
                return ((Decision.Decided)decided).Value;
            }
            // Like a watch, a wait may begin before its node does.
            catch (NotAppliedException e) when (e.Reason == NotAppliedReason.Forming)
            {
                await Task.Delay(TimerLimits.Clamp(node.Settings.Retry.Max), node.Settings.Time, ct).ConfigureAwait(false);
            }
        }
    }

    public async Task<Decision.Retirement> RetireAsync(Decision.Retire request, CancellationToken ct) =>
        (Decision.Retirement)await AwaitAsync(request, ct).ConfigureAwait(false);

    private async Task<Decision.Response> AwaitAsync(Decision.Request request, CancellationToken ct)
    {
        if (request.Problem is { } problem)
            throw new ArgumentException(problem);
        ct.ThrowIfCancellationRequested();
        NodeEnd.ThrowIfEnded(node.Board.Ended);
        var done = new TaskCompletionSource<Decision.Response>(TaskCreationOptions.RunContinuationsAsynchronously);
        var call = new LongCall(request, response => done.TrySetResult(response));
        endpoint.Tell(call, ActorRefs.NoSender);
        try
        {
            if (!await node.Board.IsAnsweredAsync(done.Task, Timeout.InfiniteTimeSpan, ct).ConfigureAwait(false))
                throw request is Decision.Retire { DryRun: false } ? NodeEnd.Unknown() : NodeEnd.Unanswered();
        }
        catch (OperationCanceledException)
        {
            endpoint.Tell(new CallCanceled(call), ActorRefs.NoSender);
            throw;
        }
        return await done.Task.ConfigureAwait(false) is var answer && answer is Decision.Failed failed ? throw ToException(failed) : answer;
    }

    private static Exception ToException(Decision.Failed failed) => failed.Failure switch
    {
        Decision.Failure.Retired => new DecisionRetiredException(failed.Message) { Range = failed.Range },
        Decision.Failure.RetirementRefused => new RetirementRefusedException(failed.Message),
        Decision.Failure.Invalid => new ArgumentException(failed.Message),
        Decision.Failure.Overloaded => new NotAppliedException(NotAppliedReason.Overloaded, failed.Message),
        Decision.Failure.NoQuorum => new NotAppliedException(NotAppliedReason.NoQuorum, failed.Message),
        Decision.Failure.NotMember => new NotAppliedException(NotAppliedReason.NotMember, failed.Message),
        Decision.Failure.Forming => new NotAppliedException(NotAppliedReason.Forming, failed.Message),
        Decision.Failure.QuotaExceeded => new NotAppliedException(NotAppliedReason.QuotaExceeded, failed.Message),
        _ => new OutcomeUnknownException(failed.Message),
    };
}
