using Paxos.Actors.Exceptions;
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
    /// <param name="options">A fencing token, or another time to live or session.</param>
    /// <exception cref="ArgumentException">Nothing was written, because a stored property that the type lacks could be lost.</exception>
    /// <exception cref="NotAppliedException">With <see cref="NotAppliedReason.Contended"/>: all attempts have lost to other writers.</exception>
    /// <exception cref="OutcomeUnknownException">The last write may have been applied. It is not repeated.</exception>
    public static async Task<Versioned<T>> UpdateAsync<T>(
        this IRegister<T> register, Func<T?, T> update, RegisterOptions options = default, int maxAttempts = 20, CancellationToken ct = default)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(maxAttempts, 1);
        if (options.Condition != default || options.IdempotencyKey is not null)
            throw new ArgumentException("An update takes no condition and no idempotency key, because each attempt is another write.", nameof(options));
        var updating = register is Register<T> { Store: IHasContext { Updates: { } queues } } own ? InTurnAsync(own, queues) : AloneAsync();
        return await updating.ConfigureAwait(false) ?? throw new NotAppliedException(
            NotAppliedReason.Contended, $"Other writers changed '{register.Key}' before each of {maxAttempts} attempts.");

        async Task<Versioned<T>?> InTurnAsync(Register<T> own, UpdateQueues queues)
        {
            using var turn = queues.Enter(own.Key, ct);
            return await new QueuedUpdate<T>(own, update, options, turn, ct).RunAsync(maxAttempts).ConfigureAwait(false);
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
}
