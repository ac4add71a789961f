using Paxos.Actors.Exceptions;

namespace Paxos.Actors.Registers;

public static class RegisterUpdates
{
    // Before attempt n + 1, an update pauses for up to 2^n ms, but for no longer than this.
    private const int MaxPauseMs = 500;

    /// <summary>Reads the register, computes a new value, and writes it if nobody else has written meanwhile. Otherwise it begins again.</summary>
    /// <remarks>A stored JSON property that the type lacks is dropped. The first such update of each type logs a warning.</remarks>
    /// <param name="update">Gets the default of the type if the register is absent. It may run several times, so it must have no effects.</param>
    /// <param name="options">A time to live, a session or a fencing token for the write.</param>
    /// <exception cref="NotAppliedException">With <see cref="NotAppliedReason.Contended"/>: all attempts have lost to other writers.</exception>
    /// <exception cref="OutcomeUnknownException">The last write may have been applied. It is not repeated.</exception>
    public static async Task<Versioned<T>> UpdateAsync<T>(
        this IRegister<T> register, Func<T?, T> update, RegisterOptions options = default, int maxAttempts = 20, CancellationToken ct = default)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(maxAttempts, 1);
        if (options.Condition != default || options.IdempotencyKey is not null)
            throw new ArgumentException("An update takes no condition and no idempotency key, because each attempt is another write.", nameof(options));
        var platform = IHasContext.PlatformOf((register as Register<T>)?.Store);
        for (var attempt = 1; ; attempt++)
        {
            var attempting = register is Register<T> own ? own.TryUpdateAsync(update, options, ct) : TryAsync();
            if (await attempting.ConfigureAwait(false) is { } written)
                return written;
            if (attempt == maxAttempts)
                throw new NotAppliedException(NotAppliedReason.Contended, $"Other writers changed '{register.Key}' before each of {maxAttempts} attempts.");
            // A random backoff keeps competing writers from colliding again.
            var pause = TimeSpan.FromMilliseconds(platform.Random.NextDouble() * Math.Min(Math.Pow(2, attempt), MaxPauseMs));
            await Task.Delay(pause, platform.Time, ct).ConfigureAwait(false);
        }

        // For an app's own implementation, which does not show the stored bytes.
        async Task<Versioned<T>?> TryAsync()
        {
            var old = await register.ReadAsync(ct).ConfigureAwait(false);
            var ifUnchanged = options with { Condition = new Condition(old?.Version ?? 0) };
            return await register.PutAsync(update(old is null ? default : old.Value), ifUnchanged, ct).ConfigureAwait(false);
        }
    }
}
