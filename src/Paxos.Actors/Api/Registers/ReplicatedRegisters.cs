using System.Text;
using Paxos.Actors.Decisions;
using Paxos.Protocol;
using Paxos.Protocol.Registers;

namespace Paxos.Actors.Registers;

internal sealed class ReplicatedRegisters(IRegisterCalls calls) : IRegisterStore
{
    private const int MaxLimit = 1000;
    private const ulong MaxTtlMs = long.MaxValue / TimeSpan.TicksPerMillisecond;

    public async Task<RegisterItem?> ReadAsync(string key, Consistency consistency = Consistency.Linearizable, CancellationToken ct = default)
    {
        CheckKey(key);
        var answer = await calls.QueryAsync(new RegisterQuery.Get(key), consistency, ct).ConfigureAwait(false);
        return answer.Rows.Count == 0 ? null : ToItem(answer.Rows[0]);
    }

    public async Task<Written> WriteAsync(
        string key,
        ReadOnlyMemory<byte> value,
        Condition condition = default,
        TimeSpan? ttl = null,
        string? idempotencyKey = null,
        CancellationToken ct = default)
    {
        var ttlMs = ttl is { } time ? (time < TimeSpan.FromMilliseconds(1) ? 0 : (ulong)Math.Ceiling(time.TotalMilliseconds)) : (ulong?)null;
        // Encoding copies the value, so the caller may reuse its buffer when this method returns.
        var put = new RegisterCommand.Put(key, new Value(value), condition.Version, ttlMs) { Versions = condition.Versions };
        return await ChangeAsync(put, idempotencyKey, ct).ConfigureAwait(false);
    }

    public Task<Written> DeleteAsync(string key, Condition condition = default, string? idempotencyKey = null, CancellationToken ct = default) =>
        ChangeAsync(new RegisterCommand.Delete(key, condition.Version) { Versions = condition.Versions }, idempotencyKey, ct);

    public async Task<RegisterPage> RangeAsync(
        string prefix, string? after = null, int limit = 100, Consistency consistency = Consistency.Linearizable, CancellationToken ct = default)
    {
        CheckPrefix(prefix);
        if (limit is < 1 or > MaxLimit)
            throw new ArgumentException($"The limit is {limit}, but must be 1 to {MaxLimit}.", nameof(limit));
        var answer = await calls.QueryAsync(new RegisterQuery.Range(prefix, after, limit), consistency, ct).ConfigureAwait(false);
        return new RegisterPage(answer.Revision, [.. answer.Rows.Select(ToItem)], answer.Next);
    }

    public IAsyncEnumerable<RegisterEvent> WatchAsync(string keyOrPrefix, bool isPrefix, ulong? after = null, CancellationToken ct = default)
    {
        if (isPrefix)
            CheckPrefix(keyOrPrefix);
        else
            CheckKey(keyOrPrefix);
        return calls.WatchAsync(keyOrPrefix, isPrefix, after, ct);
    }

    private async Task<Written> ChangeAsync(RegisterCommand command, string? idempotencyKey, CancellationToken ct)
    {
        if (command.Problem is { } problem)
            throw new ArgumentException(problem);
        var result = RegisterResult.Decode(await calls.ApplyAsync(command, idempotencyKey, ct).ConfigureAwait(false));
        return new Written(result.Happened, result.Created, result.Version);
    }

    private static RegisterItem ToItem(RegisterRow row) => new(row.Key, row.Version, row.Value.Bytes)
    {
        Ttl = row.TtlMs == 0 ? null : TimeSpan.FromMilliseconds((long)Math.Min(row.TtlMs, MaxTtlMs)),
    };

    private static void CheckKey(string key)
    {
        if (InstanceName.Problem(key) is { } problem)
            throw new ArgumentException(problem, nameof(key));
    }

    private static void CheckPrefix(string prefix)
    {
        if (Encoding.UTF8.GetByteCount(prefix) > InstanceName.MaxBytes)
            throw new ArgumentException($"The prefix is longer than the longest key, which has {InstanceName.MaxBytes} bytes.", nameof(prefix));
    }
}
