using Paxos.Actors.Exceptions;

namespace Paxos.Actors.Registers;

/// <summary>Runs one call of <see cref="RegisterUpdates.UpdateAsync"/> in its turn.</summary>
internal sealed class QueuedUpdate<T>(
    Register<T> register, Func<T?, T> update, RegisterOptions options, UpdateQueues.Turn turn, CancellationToken ct)
{
    private readonly UpdatePace pace = turn.Queue.Pace;

    // The key's version in the last answer of the cluster.
    private ulong seenVersion;
    private bool hasSent;

    /// <summary>Returns null if all attempts have lost to other writers.</summary>
    public async Task<Versioned<T>?> RunAsync(int maxAttempts)
    {
        await turn.BeginAsync(ct).ConfigureAwait(false);
        (var guess, turn.Queue.LastWritten) = (turn.Queue.LastWritten, null);
        if (pace.TakePause() is { } pause)
            await turn.PauseAsync(pause, ct).ConfigureAwait(false);
        else if (guess is not null && await TryGuessAsync(guess).ConfigureAwait(false) is { } guessed)
            return guessed;

        var old = await ReadAsync().ConfigureAwait(false);
        while (true)
        {
            var followsAbandonedWrite = pace.HasAbandonedWrite;
            if (await TryWriteOrAskAsync(old).ConfigureAwait(false) is { } written)
                return written;
            // The winner may be an earlier update of this process, and those must not use up the attempts of later ones.
            if (followsAbandonedWrite)
            {
                old = await ReadAsync().ConfigureAwait(false);
                continue;
            }
            // A loss counts for the waiting callers too. Otherwise each caller of a hopeless queue would repeat all attempts.
            turn.Queue.Losses++;
            if (turn.Losses >= maxAttempts)
                return null;
            old = await ReadWhenQuietAsync((int)turn.Losses).ConfigureAwait(false);
        }
    }

    // The last turn's value saves a read, but may be stale. So a loss uses no attempt, and an error that the value has caused is ignored.
    private async Task<Versioned<T>?> TryGuessAsync(RegisterItem guess)
    {
        try
        {
            return await TryWriteAsync(guess).ConfigureAwait(false);
        }
        catch (Exception e) when (!hasSent || e is NotAppliedException { Reason: NotAppliedReason.QuotaExceeded })
        {
            return null;
        }
    }

    // The function may fail because an earlier call with the same idempotency key has changed the value.
    private async Task<Versioned<T>?> TryWriteOrAskAsync(RegisterItem? old)
    {
        hasSent = false;
        try
        {
            return await TryWriteAsync(old).ConfigureAwait(false);
        }
        catch (Exception e) when (options.IdempotencyKey is not null && (!hasSent || Attempts.IsRefusedBeforeLog(e)))
        {
            RegisterCheck[] unchanged = [RegisterCheck.Version(register.Key, old?.Version ?? 0)];
            if (await Attempts.HoldAsync(register.Store, unchanged, options.IdempotencyKey, ct).ConfigureAwait(false))
                throw;
            return null;
        }
    }

    private async Task<Versioned<T>?> TryWriteAsync(RegisterItem? old)
    {
        var value = update(old is null ? default : register.DecodeForUpdate(old));
        // A copy, because a codec may return memory of the value, which the caller gets and may change.
        var bytes = register.EncodeUpdate(old, value).Bytes.ToArray();
        var (expected, sentAt) = (old?.Version ?? 0, pace.Time.GetTimestamp());
        // The store refuses a larger value before it sends anything.
        hasSent = bytes.Length <= IRegisterStore.MaxValueBytes;
        var written = await PutAsync(bytes, expected).ConfigureAwait(false);
        turn.OnAnswer();
        pace.OnAnswer(expected, written, sentAt);
        seenVersion = written.Version;
        if (!written.Happened)
            return null;
        turn.Queue.LossesAtLastWrite = turn.Queue.Losses;
        turn.Queue.LastWritten = new RegisterItem(register.Key, written.Version, bytes);
        return new Versioned<T>(value, written.Version);
    }

    private async Task<Written> PutAsync(byte[] bytes, ulong expected)
    {
        try
        {
            return options.IdempotencyKey is null
                ? await register.Store.PutAsync(register.Key, bytes, options.Replacing(expected), ct).ConfigureAwait(false)
                : await AttemptAsync(bytes, expected).ConfigureAwait(false);
        }
        catch (Exception e) when (e is OperationCanceledException or OutcomeUnknownException)
        {
            pace.OnAbandoned(expected);
            throw;
        }
    }

    // A lost attempt does not tell the key's version. The next read does.
    private async Task<Written> AttemptAsync(byte[] bytes, ulong expected)
    {
        var put = new RegisterStep(options.ToStep(register.Key, bytes, keepsLifetime: expected != 0));
        RegisterCheck[] unchanged = [RegisterCheck.Version(register.Key, expected)];
        var result = await Attempts.SendAsync(register.Store, unchanged, [put], options.IdempotencyKey, ct).ConfigureAwait(false);
        return result.Succeeded ? new Written(Happened: true, Created: expected == 0, result.Revision) : default;
    }

    // An attempt is futile while another process writes without a break. So a loser reads until the version stays the same.
    private async Task<RegisterItem?> ReadWhenQuietAsync(int losses)
    {
        await turn.PauseAsync(UpdatePace.Backoff(IHasContext.PlatformOf(register.Store), losses), ct).ConfigureAwait(false);
        var since = pace.Time.GetTimestamp();
        while (true)
        {
            var item = await ReadAsync().ConfigureAwait(false);
            (var before, seenVersion) = (seenVersion, item?.Version ?? 0);
            if (seenVersion == before || pace.Time.GetElapsedTime(since) >= pace.Patience(losses))
                return item;
            await turn.PauseAsync(pace.DrawQuietTime(), ct).ConfigureAwait(false);
        }
    }

    private Task<RegisterItem?> ReadAsync() => turn.ReadAsync(register.Store.ReadAsync(register.Key, ct: ct), ct);
}
