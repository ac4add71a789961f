using Paxos.Actors.Exceptions;
using Paxos.Protocol.Registers;

namespace Paxos.Actors.Registers;

/// <summary>Runs one compare-and-set that keeps the deadline and the session of its key.</summary>
/// <remarks>
/// Below log rules 13, a plain put passes on what a read has found. Only a write changes a key's lifetime, so the condition guards that
/// read too. The log compares the bytes of a retry with those of the first call. So a conflict of the idempotency key counts only after
/// each form that the first call may have had.
/// </remarks>
internal sealed class KeepingPut(ReplicatedRegisters registers, string key, byte[] value, RegisterOptions options, CancellationToken ct)
{
    public async Task<Written> RunAsync()
    {
        if (options.ToPut(key, value).Problem is { } problem)
            throw new ArgumentException(problem);
        // The read also tells a client the rules.
        var isExact = registers.Calls.CanKeepLifetimes;
        var found = isExact ? null : await ReadAsync().ConfigureAwait(false);
        isExact = isExact || registers.Calls.CanKeepLifetimes;
        try
        {
            return await (isExact ? SendAsync(options, keeps: true) : PassOnAsync(found)).ConfigureAwait(false);
        }
        catch (KeyConflictException)
        {
            if (await FindFirstResultAsync(isExact).ConfigureAwait(false) is { } first)
                return first;
            throw;
        }
    }

    private async Task<Written> PassOnAsync(RegisterItem? found)
    {
        if (!IsExpected(found))
            return await SendAsync(options).ConfigureAwait(false);
        try
        {
            return await SendAsync(options.PassingOn(found!.Ttl, found.Session)).ConfigureAwait(false);
        }
        catch (PaxosException e) when (
            options.Session is null && found!.Session is { } session
            && e is SessionExpiredException or NotAppliedException { Reason: NotAppliedReason.Forbidden })
        {
            // The log checks the session before the condition, and the key may have ended with its session.
            var current = await ReadAsync().ConfigureAwait(false);
            if (!IsExpected(current))
                return new Written(Happened: false, Created: false, current?.Version ?? 0);
            if (e is SessionExpiredException)
                throw;
            throw new NotAppliedException(
                NotAppliedReason.Forbidden,
                $"{e.Message} Until the cluster has log rules 13, only the owner of the session {session} or an admin of all keys can "
                + $"update '{key}'. Finish the upgrade, or use a plain write, which detaches the key.");
        }
    }

    // Returns null if the idempotency key belongs to another command.
    private async Task<Written?> FindFirstResultAsync(bool isExact)
    {
        var found = await ReadAsync().ConfigureAwait(false);
        // The first call would have changed the version. Without a new version, another form could also be applied.
        if (IsExpected(found))
            return null;
        foreach (var form in new[] { options.PassingOn(null, null), options.PassingOn(null, found?.Session) }.Distinct())
        {
            try
            {
                return await SendAsync(form).ConfigureAwait(false);
            }
            catch (KeyConflictException)
            {
                // The first call had other bytes.
            }
        }
        // Nobody knows the remaining time that the first call has passed on, but its value shows that it was applied.
        if (options.Ttl is null && found is { Ttl: not null } && found.Value.Span.SequenceEqual(value))
            return new Written(Happened: true, Created: false, found.Version);
        return isExact || found is { Ttl: null, Session: null } ? null : throw new OutcomeUnknownException(
            $"An earlier call has used the idempotency key, and '{key}' has changed since. Until the cluster has log rules 13, the result "
            + "of that call is unknown if the key had a time to live or a session. Read the key.");
    }

    private bool IsExpected(RegisterItem? found) => found?.Version == options.Condition.Version;

    private Task<Written> SendAsync(RegisterOptions form, bool keeps = false) => registers.SendPutAsync(key, value, form, keeps, ct);

    // The observer of the app's calls does not see this read, because the app has not made it.
    private async Task<RegisterItem?> ReadAsync() =>
        await registers.Calls.QueryAsync(new RegisterQuery.Get(key), Consistency.Linearizable, ct).ConfigureAwait(false)
            is { Rows: [var row] } ? ReplicatedRegisters.ToItem(row) : null;
}
