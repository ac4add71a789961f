using Paxos.Actors.Exceptions;
using Paxos.Protocol;
using Paxos.Protocol.Log;

namespace Paxos.Actors.Log;

/// <summary>Closes a session whose caller has stopped waiting for it. Otherwise, the session would stay open until its timeout.</summary>
internal static class SessionWithdrawal
{
    private static readonly TimeSpan PauseBeforeRetry = TimeSpan.FromMilliseconds(100);

    /// <summary>Retries for at most the session's timeout. An orderly stop waits for the task, which never fails.</summary>
    /// <param name="opening">The call that has sent <paramref name="open"/>.</param>
    public static async Task RunAsync(ISessionCalls calls, Command.Open open, Task<Value> opening)
    {
        var context = calls.Sessions;
        using var holding = context.Holdings.Add();
        await ((Task)opening).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!opening.IsCompletedSuccessfully && opening.Exception?.InnerException is not OutcomeUnknownException)
            return;
        using var limit = new CancellationTokenSource(TimeSpan.FromMilliseconds(open.TimeoutMs), context.Platform.Time);
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, context.Stopped);
        try
        {
            // A repetition returns the number of the same session. If it is the first copy to be applied, it opens the session.
            var opened = await (opening.IsCompletedSuccessfully ? opening : RetryAsync(calls, open, patience.Token)).ConfigureAwait(false);
            await RetryAsync(calls, new Command.Close(LogSession.NumberIn(opened)), patience.Token).ConfigureAwait(false);
        }
        catch (Exception e) when (e is PaxosException or ArgumentException or OperationCanceledException)
        {
            // The session has ended, or the log ends it after its timeout.
        }
    }

    private static async Task<Value> RetryAsync(ISessionCalls calls, Command command, CancellationToken ct)
    {
        while (true)
        {
            try
            {
                return await calls.SendAsync(command, ct).ConfigureAwait(false);
            }
            catch (PaxosException e) when (Retries.MayPass(e, calls.Sessions, isOfSession: true))
            {
                await Task.Delay(PauseBeforeRetry, calls.Sessions.Platform.Time, ct).ConfigureAwait(false);
            }
        }
    }
}
