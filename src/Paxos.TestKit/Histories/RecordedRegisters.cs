using Paxos.Actors.Exceptions;
using Paxos.Actors.Log;
using Paxos.Actors.Registers;

namespace Paxos.TestKit.Histories;

/// <summary>Registers whose operations are recorded in a <see cref="RecordedHistory"/>.</summary>
/// <remarks>
/// Throws the exceptions of <see cref="IRegisterStore"/>, and an <see cref="InvalidOperationException"/> if the history is full.
/// </remarks>
public sealed class RecordedRegisters : IRegisterStore, IHasContext
{
    private readonly RecordedHistory history;
    private readonly IRegisterStore registers;
    private readonly string client;

    internal RecordedRegisters(RecordedHistory history, IRegisterStore registers, string client)
    {
        this.history = history;
        this.registers = registers;
        this.client = client;
    }

    SessionContext? IHasContext.Context => (registers as IHasContext)?.Context;

    ValueWarnings? IHasContext.ValueWarnings => (registers as IHasContext)?.ValueWarnings;

    UpdateQueues? IHasContext.Updates => (registers as IHasContext)?.Updates;

    /// <inheritdoc/>
    public async Task<RegisterItem?> ReadAsync(string key, Consistency consistency = Consistency.Linearizable, CancellationToken ct = default)
    {
        if (consistency != Consistency.Linearizable)
            return await registers.ReadAsync(key, consistency, ct).ConfigureAwait(false);
        var operation = history.Begin(client, key, RegisterAction.Get);
        try
        {
            var item = await registers.ReadAsync(key, consistency, ct).ConfigureAwait(false);
            history.Return(operation, item);
            return item;
        }
        catch
        {
            history.Withdraw(operation);
            throw;
        }
    }

    /// <inheritdoc/>
    public Task<Written> WriteAsync(
        string key, ReadOnlyMemory<byte> value, Condition condition = default, TimeSpan? ttl = null, string? idempotencyKey = null, CancellationToken ct = default)
    {
        if (ttl is not null || idempotencyKey is not null)
            history.LeaveOut(key);
        return ChangeAsync(
            history.Begin(client, key, RegisterAction.Put, value, condition.Version),
            () => registers.WriteAsync(key, value, condition, ttl, idempotencyKey, ct));
    }

    /// <inheritdoc/>
    public Task<Written> DeleteAsync(string key, Condition condition = default, string? idempotencyKey = null, CancellationToken ct = default)
    {
        if (idempotencyKey is not null)
            history.LeaveOut(key);
        return ChangeAsync(
            history.Begin(client, key, RegisterAction.Delete, condition: condition.Version),
            () => registers.DeleteAsync(key, condition, idempotencyKey, ct));
    }

    /// <inheritdoc/>
    public Task<RegisterPage> RangeAsync(
        string prefix, string? after = null, int limit = 100, Consistency consistency = Consistency.Linearizable, CancellationToken ct = default) =>
        registers.RangeAsync(prefix, after, limit, consistency, ct);

    /// <inheritdoc/>
    public IAsyncEnumerable<RegisterEvent> WatchAsync(
        string keyOrPrefix, bool isPrefix, WatchPosition? after = null, WatchOptions options = default, CancellationToken ct = default) =>
        registers.WatchAsync(keyOrPrefix, isPrefix, after, options, ct);

    /// <inheritdoc/>
    public Task<Written> PutAsync(string key, ReadOnlyMemory<byte> value, RegisterOptions options, CancellationToken ct = default)
    {
        if (options is not { Ttl: null, IdempotencyKey: null, Session: null })
            history.LeaveOut(key);
        return ChangeAsync(history.Begin(client, key, RegisterAction.Put, value, options.Condition.Version), () => registers.PutAsync(key, value, options, ct));
    }

    /// <inheritdoc/>
    public Task<Written> RemoveAsync(string key, RegisterOptions options, CancellationToken ct = default)
    {
        if (options.IdempotencyKey is not null)
            history.LeaveOut(key);
        return ChangeAsync(
            history.Begin(client, key, RegisterAction.Delete, condition: options.Condition.Version), () => registers.RemoveAsync(key, options, ct));
    }

    /// <inheritdoc/>
    /// <remarks>The history does not check the keys that the transaction may write.</remarks>
    public Task<RegisterTransactionResult> TransactAsync(RegisterTransaction transaction, string? idempotencyKey = null, CancellationToken ct = default)
    {
        foreach (var step in transaction.Then.Concat(transaction.Else).Where(step => step.IsWrite))
            history.LeaveOut(step.Key);
        return registers.TransactAsync(transaction, idempotencyKey, ct);
    }

    /// <inheritdoc/>
    /// <remarks>The history does not check the keys with this prefix.</remarks>
    public Task<long> DeletePrefixAsync(string prefix, string? idempotencyKey = null, CancellationToken ct = default)
    {
        history.LeaveOutPrefix(prefix);
        return registers.DeletePrefixAsync(prefix, idempotencyKey, ct);
    }

    /// <inheritdoc/>
    public Task<long> ForgetFencingTokensAsync(string prefix, string? idempotencyKey = null, CancellationToken ct = default) =>
        registers.ForgetFencingTokensAsync(prefix, idempotencyKey, ct);

    /// <inheritdoc/>
    public Task<IRegisterSession> OpenSessionAsync(TimeSpan timeout, CancellationToken ct = default) => registers.OpenSessionAsync(timeout, ct);

    private async Task<Written> ChangeAsync(RegisterOperation operation, Func<Task<Written>> change)
    {
        try
        {
            var written = await change().ConfigureAwait(false);
            history.Return(operation, written);
            return written;
        }
        catch (Exception e) when (e is NotAppliedException or ArgumentException or KeyConflictException or StaleFencingTokenException)
        {
            history.Withdraw(operation);
            throw;
        }
        // After any other exception, the operation may have taken effect. It stays in the history without an answer.
    }
}
