using Paxos.Actors.Exceptions;

namespace Paxos.Actors.Registers;

/// <summary>Runs the function of a transaction until the log confirms the reads of one run.</summary>
/// <remarks>Invariant: a result or an exception of the function leaves this class only after the log has confirmed its run.</remarks>
internal sealed class TransactionCall<T>(
    IRegisterStore store, Func<TypedTransaction, Task<T>> transact, RegisterOptions options, CancellationToken ct)
{
    /// <summary>Returns the function's result, and the revision of its changes.</summary>
    public async Task<(T Result, ulong Revision)> RunAsync(int maxAttempts)
    {
        // The commit checks all reads, so local ones are enough. They may be stale, so their loss uses no attempt.
        if (await TryAsync(Consistency.Local).ConfigureAwait(false) is { } guessed)
            return guessed;
        var platform = IHasContext.PlatformOf(store);
        for (var losses = 0; losses < maxAttempts; losses++)
        {
            if (losses > 0)
                await Task.Delay(UpdatePace.Backoff(platform, losses), platform.Time, ct).ConfigureAwait(false);
            if (await TryAsync(Consistency.Linearizable).ConfigureAwait(false) is { } committed)
                return committed;
        }
        throw new NotAppliedException(
            NotAppliedReason.Contended, $"Other writers changed a key that the transaction had read, in each of {maxAttempts} attempts.");
    }

    // Returns null if the function must run again.
    private async Task<(T, ulong)?> TryAsync(Consistency consistency)
    {
        ct.ThrowIfCancellationRequested();
        var transaction = new TypedTransaction(store, consistency, options.FencingToken, ct);
        var run = RunFunctionAsync(transaction);
        await ((Task)run).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var (checks, steps) = transaction.End();
        if (!run.IsCompletedSuccessfully || steps is [])
            return await HoldAsync(checks, consistency).ConfigureAwait(false) ? (await run.ConfigureAwait(false), 0) : null;
        try
        {
            var commit = await Attempts.SendAsync(store, checks, steps, options.IdempotencyKey, ct).ConfigureAwait(false);
            return commit.Succeeded ? (await run.ConfigureAwait(false), commit.Revision) : null;
        }
        catch (Exception e) when (Attempts.IsRefusedBeforeLog(e))
        {
            if (await HoldAsync(checks, consistency).ConfigureAwait(false))
                throw;
            return null;
        }
    }

    // A function may throw before it returns a task.
    private async Task<T> RunFunctionAsync(TypedTransaction transaction)
    {
        var result = await transact(transaction).ConfigureAwait(false);
        transaction.ThrowIfReading();
        transaction.ThrowIfMoved();
        return result;
    }

    private async Task<bool> HoldAsync(RegisterCheck[] checks, Consistency consistency)
    {
        ct.ThrowIfCancellationRequested();
        try
        {
            return await Attempts.HoldAsync(store, checks, options.IdempotencyKey, ct).ConfigureAwait(false);
        }
        // Stale values may have led the function to too many keys, or to those of several groups.
        catch (ArgumentException) when (consistency == Consistency.Local)
        {
            return false;
        }
        // No group can confirm these reads, but an earlier call may have been applied.
        catch (ArgumentException)
        {
            await Attempts.HoldAsync(store, [], options.IdempotencyKey, ct).ConfigureAwait(false);
            throw;
        }
    }
}
