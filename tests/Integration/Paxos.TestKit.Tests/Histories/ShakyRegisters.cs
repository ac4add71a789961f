using Paxos.Actors.Exceptions;
using Paxos.Actors.Registers;

namespace Paxos.TestKit.Tests.Histories;

internal sealed class ShakyRegisters : IRegisterStore
{
    private readonly Dictionary<string, RegisterItem> items = [];
    private ulong revision;

    // The next write throws this exception. The write happens, except with a NotAppliedException.
    public PaxosException? Fails { get; set; }

    // The answer to every read.
    public RegisterItem? Stale { get; set; }

    public Task<RegisterItem?> ReadAsync(string key, Consistency consistency = Consistency.Linearizable, CancellationToken ct = default) =>
        Task.FromResult(Stale ?? items.GetValueOrDefault(key));

    public Task<Written> WriteAsync(
        string key, ReadOnlyMemory<byte> value, Condition condition = default, TimeSpan? ttl = null, string? idempotencyKey = null, CancellationToken ct = default)
    {
        var fails = Fails;
        Fails = null;
        if (fails is NotAppliedException)
            throw fails;
        var created = !items.ContainsKey(key);
        items[key] = new RegisterItem(key, ++revision, value);
        return fails is null ? Task.FromResult(new Written(true, created, revision)) : throw fails;
    }

    public Task<Written> DeleteAsync(string key, Condition condition = default, string? idempotencyKey = null, CancellationToken ct = default) =>
        Task.FromResult(items.Remove(key) ? new Written(true, false, ++revision) : new Written(false, false, 0));

    public Task<Written> PutAsync(string key, ReadOnlyMemory<byte> value, RegisterOptions options, CancellationToken ct) =>
        WriteAsync(key, value, options.Condition, options.Ttl, options.IdempotencyKey, ct);

    public Task<Written> RemoveAsync(string key, RegisterOptions options, CancellationToken ct) =>
        DeleteAsync(key, options.Condition, options.IdempotencyKey, ct);

    public Task<RegisterTransactionResult> TransactAsync(
        RegisterTransaction transaction, string? idempotencyKey, CancellationToken ct) => throw new NotSupportedException();

    public Task<long> DeletePrefixAsync(string prefix, string? idempotencyKey, CancellationToken ct) =>
        throw new NotSupportedException();

    public Task<long> ForgetFencingTokensAsync(string prefix, string? idempotencyKey, CancellationToken ct) =>
        throw new NotSupportedException();

    public Task<IRegisterSession> OpenSessionAsync(TimeSpan timeout, CancellationToken ct) => throw new NotSupportedException();

    public Task<RegisterPage> RangeAsync(
        string prefix, string? after = null, int limit = 100, Consistency consistency = Consistency.Linearizable, CancellationToken ct = default) =>
        throw new NotSupportedException();

    public IAsyncEnumerable<RegisterEvent> WatchAsync(
        string keyOrPrefix, bool isPrefix, WatchPosition? after = null, WatchOptions options = default, CancellationToken ct = default) =>
        throw new NotSupportedException();
}
