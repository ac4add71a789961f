using Paxos.Actors.Exceptions;
using Paxos.Actors.Log;
using Paxos.Actors.Platforms;

namespace Paxos.Actors.Registers;

public static class RegisterUpdates
{
    /// <summary>
    /// Reads the register, computes a new value, and writes it if nobody else has written meanwhile. Otherwise it begins again. The updates
    /// of one key in one process take turns, so they do not use up each other's attempts.
    /// </summary>
    /// <remarks>It keeps the stored JSON properties that the type lacks, and the key's deadline and session.</remarks>
    /// <param name="update">Gets the default of the type if the register is absent. It may run several times, so it must have no effects.</param>
    /// <param name="options">A fencing token, an idempotency key, or another time to live or session.</param>
    /// <exception cref="ArgumentException">Nothing was written, because a stored property that the type lacks could be lost.</exception>
    /// <exception cref="NotAppliedException">With <see cref="NotAppliedReason.Contended"/>: all attempts have lost to other writers.</exception>
    /// <exception cref="AlreadyAppliedException">An earlier call with the idempotency key was applied.</exception>
    /// <exception cref="OutcomeUnknownException">It may have been applied. Repeat only a call with an idempotency key.</exception>
    public static async Task<Versioned<T>> UpdateAsync<T>(
        this IRegister<T> register, Func<T?, T> update, RegisterOptions options = default, int maxAttempts = 20, CancellationToken ct = default)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(maxAttempts, 1);
        if (options.Condition != default)
            throw new ArgumentException("An update takes no condition, because it checks the version that it has read.", nameof(options));
        LogCalls.CheckKey(options.IdempotencyKey);
        var updating = register switch
        {
            Register<T> { Store: IHasContext { Updates: { } queues } } own => InTurnAsync(own, queues),
            _ when options.IdempotencyKey is null => AloneAsync(),
            Register<T> own => AsTransactionAsync(own),
            _ => throw new ArgumentException(
                "An update with an idempotency key needs a register from Register<T>(key), and no other IRegister<T>.", nameof(register)),
        };
        return await updating.ConfigureAwait(false) ?? throw new NotAppliedException(
            NotAppliedReason.Contended, $"Other writers changed '{register.Key}' before each of {maxAttempts} attempts.");

        async Task<Versioned<T>?> InTurnAsync(Register<T> own, UpdateQueues queues)
        {
            using var turn = queues.Enter(own.Key, ct);
            return await new QueuedUpdate<T>(own, update, options, turn, ct).RunAsync(maxAttempts).ConfigureAwait(false);
        }

        async Task<Versioned<T>?> AsTransactionAsync(Register<T> own)
        {
            var call = new TransactionCall<T>(own.Store, ChangeAsync, options, ct);
            var (value, revision) = await call.RunAsync(maxAttempts).ConfigureAwait(false);
            return new Versioned<T>(value, revision);

            async Task<T> ChangeAsync(TypedTransaction transaction)
            {
                var changed = update(await transaction.GetAsync(own).ConfigureAwait(false));
                transaction.Set(own, changed, options.Ttl, options.Session);
                return changed;
            }
        }

        // An app's own register or store gets no queue, because it may map one key to several registers.
        async Task<Versioned<T>?> AloneAsync()
        {
            for (var losses = 0; losses < maxAttempts; losses++)
            {
                if (losses > 0)
                    await Task.Delay(UpdatePace.Backoff(Platform.Real, losses), Platform.Real.Time, ct).ConfigureAwait(false);
                var old = await register.ReadAsync(ct).ConfigureAwait(false);
                var value = update(old is null ? default : old.Value);
                var ifUnchanged = options.Replacing(old?.Version ?? 0) with { IsUpdate = true };
                if (await register.PutAsync(value, ifUnchanged, ct).ConfigureAwait(false) is { } written)
                    return written;
            }
            return null;
        }
    }

    /// <summary>
    /// Runs a function that reads and changes registers of one group, and commits its changes atomically if nothing that it has read has
    /// changed. Otherwise it runs the function again.
    /// </summary>
    /// <param name="transact">
    /// It may run several times, and may see values that are stale or do not fit together, so it must have no other effects. The caller
    /// gets its result or its exception only from a run whose reads were all current at one moment of this call.
    /// </param>
    /// <param name="options">An idempotency key, and a fencing token for all keys that the function changes.</param>
    /// <exception cref="AlreadyAppliedException">An earlier call with the idempotency key was applied.</exception>
    /// <exception cref="ArgumentException">The keys are in several groups, or the transaction exceeds a limit.</exception>
    /// <exception cref="NotAppliedException">With <see cref="NotAppliedReason.Contended"/>: all attempts have lost.</exception>
    /// <exception cref="OutcomeUnknownException">The changes may have been applied. Repeat only a call with an idempotency key.</exception>
    public static async Task<T> TransactAsync<T>(
        this IRegisterStore store,
        Func<TypedTransaction, Task<T>> transact,
        RegisterOptions options = default,
        int maxAttempts = 20,
        CancellationToken ct = default)
    {
        ArgumentNullException.ThrowIfNull(transact);
        ArgumentOutOfRangeException.ThrowIfLessThan(maxAttempts, 1);
        if (options.Condition != default || options is not { Ttl: null, Session: null })
        {
            throw new ArgumentException(
                "A transaction takes only an idempotency key and a fencing token. Pass a time to live or a session to Set.",
                nameof(options));
        }
        LogCalls.CheckKey(options.IdempotencyKey);
        return (await new TransactionCall<T>(store, transact, options, ct).RunAsync(maxAttempts).ConfigureAwait(false)).Result;
    }

    /// <inheritdoc cref="TransactAsync{T}"/>
    public static Task TransactAsync(
        this IRegisterStore store,
        Func<TypedTransaction, Task> transact,
        RegisterOptions options = default,
        int maxAttempts = 20,
        CancellationToken ct = default)
    {
        ArgumentNullException.ThrowIfNull(transact);
        return store.TransactAsync(WithResultAsync, options, maxAttempts, ct);

        async Task<bool> WithResultAsync(TypedTransaction transaction)
        {
            await transact(transaction).ConfigureAwait(false);
            return true;
        }
    }
}
