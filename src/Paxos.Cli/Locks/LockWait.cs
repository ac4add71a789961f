using System.Diagnostics;

namespace Paxos.Cli.Locks;

/// <summary>Waits for the lock of <c>paxos lock</c>, and tells a lock that another process holds from a cluster that is silent.</summary>
/// <param name="tell">Prints a line for the user.</param>
/// <param name="nobodyThere">The message if no node can be reached at the start.</param>
internal sealed class LockWait(LockClaim claim, string name, Action<string> tell, string nobodyThere)
{
    // The user learns after this time why the command has not started.
    private static readonly TimeSpan ShortWait = TimeSpan.FromSeconds(1);

    // Even with --wait 0, the cluster needs time to answer.
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(10);

    private readonly long began = Stopwatch.GetTimestamp();
    private bool hasTold;

    private TimeSpan Elapsed => Stopwatch.GetElapsedTime(began);

    /// <param name="wait">Null: there is no limit.</param>
    /// <returns><see cref="ExitCode.Done"/> if the lock is held. The reason for any other code has been printed.</returns>
    /// <exception cref="UsageException">No node can be reached, or the request is invalid.</exception>
    public async Task<int> AcquireAsync(TimeSpan? wait, CancellationToken ct)
    {
        var limit = wait ?? TimeSpan.MaxValue;
        for (var isFirst = true; ; isFirst = false)
        {
            var left = TimeSpan.FromTicks(Math.Max(0, (limit - Elapsed).Ticks));
            var asked = Elapsed;
            var outcome = await claim.AskAsync(!hasTold && ShortWait < left ? ShortWait : left, ct);
            ct.ThrowIfCancellationRequested();
            var isOver = Elapsed >= limit && Elapsed >= AnswerTimeout;
            switch (outcome.Answer)
            {
                case Answer.Document<LockDocument> when claim.TryKeep():
                    return ExitCode.Done;
                case Answer.Document<LockDocument> when isOver:
                    return Fail(ExitCode.NotServed, "was not acquired, because the cluster answered too late. Raise --timeout or --wait.");
                case Answer.Document<LockDocument>:
                    continue;
                case Answer.Document<Problem> when Elapsed >= limit:
                    return Fail(ExitCode.NotAcquired, limit == TimeSpan.Zero ? "is not free." : "was not acquired in time.");
                case Answer.Document<Problem> { Content: { Type: Problem.LockQueued, Holder: var holder } }:
                    TellOnce(Describe(holder));
                    break;
                case Answer.Document<Problem> { Content: { Type: Problem.LockLost, Ticket: not null } }:
                    await claim.ReleaseEndedAsync(ct);
                    break;
                case null when outcome is { Endpoint: not null, ExitCode: ExitCode.Refused }:
                    return Fail(ExitCode.Refused, $"was refused. {Reasons(outcome)}");
                case null when outcome.ExitCode == ExitCode.Usage && (isFirst || outcome.Endpoint is not null):
                    throw new UsageException(outcome.Endpoint is null ? $"{nobodyThere} {Reasons(outcome)}" : Reasons(outcome));
                case null when isOver:
                    return Fail(ExitCode.NotServed, $"was not acquired, because no quorum answered. {Reasons(outcome)}");
                case null:
                    TellOnce($"The cluster does not answer: {Reasons(outcome)}");
                    break;
            }
            // A node that is stopping answers at once.
            if (LockClaim.RetryAfter - (Elapsed - asked) is { Ticks: > 0 } rest)
                await Task.Delay(rest, ct);
        }
    }

    private static string Reasons(Outcome outcome) => string.Join("; ", outcome.Said.Select(line => line.Trim()));

    // An owner in .NET or in the CLI is MACHINE/PROCESS/NUMBER.
    private static string Describe(string? holder) => holder is null ? "It is not free yet."
        : holder.Split('/') is [var machine, var process, _] && process.All(char.IsAsciiDigit) ? $"Process {process} on {machine} holds it."
        : $"{holder} holds it.";

    private int Fail(int code, string reason)
    {
        tell($"the lock '{name}' {reason}");
        return code;
    }

    private void TellOnce(string why)
    {
        if (hasTold || Elapsed < ShortWait)
            return;
        hasTold = true;
        tell($"waiting for the lock '{name}'. {why}");
    }
}
