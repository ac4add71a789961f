using Paxos.Actors.Exceptions;
using Paxos.Actors.Log;
using Paxos.Protocol;
using Paxos.Protocol.Registers;

namespace Paxos.Actors.Registers;

/// <summary>Sends the attempts of updates and transactions, and learns their outcomes.</summary>
internal static class Attempts
{
    private const int NumberBytes = 16;

    /// <summary>Applies the steps if all checks hold.</summary>
    /// <exception cref="AlreadyAppliedException">The log knows the idempotency key.</exception>
    public static async Task<RegisterTransactionResult> SendAsync(
        IRegisterStore store, RegisterCheck[] checks, RegisterStep[] steps, string? idempotencyKey, CancellationToken ct)
    {
        // A plain transaction is shorter, and needs no random number.
        var isPlain = idempotencyKey is null && !Array.Exists(steps, step => step.Command is RegisterCommand.Put { KeepsLifetime: true });
        var number = isPlain ? default(UInt128?) : BitConverter.ToUInt128(IHasContext.PlatformOf(store).UniqueBytes(NumberBytes));
        var transaction = new RegisterTransaction { If = checks, Then = steps, Attempt = number };
        try
        {
            return await store.TransactAsync(transaction, idempotencyKey, ct).ConfigureAwait(false);
        }
        catch (KeyConflictException)
        {
            throw new AlreadyAppliedException("A call with this idempotency key was applied before, and is not applied again.");
        }
    }

    /// <summary>Returns true if all checks hold. It changes nothing, and leaves the idempotency key free.</summary>
    /// <exception cref="AlreadyAppliedException">The log knows the idempotency key.</exception>
    public static async Task<bool> HoldAsync(IRegisterStore store, RegisterCheck[] checks, string? idempotencyKey, CancellationToken ct)
    {
        try
        {
            return (checks is [] && idempotencyKey is null)
                || (await SendAsync(store, checks, [], idempotencyKey, ct).ConfigureAwait(false)).Succeeded;
        }
        catch (OutcomeUnknownException)
        {
            throw new NotAppliedException(
                NotAppliedReason.NoQuorum, "The log has not confirmed the function's reads in time. This call has changed nothing.");
        }
    }

    /// <summary>Returns true if the failure depends on what was asked, and says nothing about the reads or the idempotency key.</summary>
    public static bool IsRefusedBeforeLog(Exception failure) =>
        failure is ArgumentException or NotAppliedException { Reason: NotAppliedReason.Forbidden };

    /// <summary>
    /// Sends an attempt with an idempotency key. If its outcome is unknown, it sends copies for one more operation timeout. The log gives
    /// all copies the same verdict.
    /// </summary>
    public static async Task<Value> SettleAsync(
        Func<CallOptions, Task<Value>> send, CallOptions options, SessionContext context, CancellationToken ct)
    {
        var (platform, sentMs) = (context.Platform, context.Platform.NowMs);
        try
        {
            return await send(options).ConfigureAwait(false);
        }
        catch (OutcomeUnknownException)
        {
            var untilMs = platform.NowMs + (long)context.OperationTimeout.TotalMilliseconds;
            for (var copies = 1; platform.NowMs < untilMs && !context.Stopped.IsCancellationRequested; copies++)
            {
                await Task.Delay(UpdatePace.Backoff(platform, copies), platform.Time, ct).ConfigureAwait(false);
                try
                {
                    var withinMs = options.RepeatedWithinMs + 1 + (ulong)(platform.NowMs - sentMs);
                    return await send(options with { RepeatedWithinMs = withinMs }).ConfigureAwait(false);
                }
                catch (Exception e) when (IsNoVerdict(e))
                {
                    // The failure of this copy says nothing about the first one.
                }
            }
            throw;
        }
    }

    // Of the reasons, only the quota certainly comes from the log.
    private static bool IsNoVerdict(Exception failure) =>
        failure is OutcomeUnknownException or ArgumentException or NotAppliedException { Reason: not NotAppliedReason.QuotaExceeded };
}
