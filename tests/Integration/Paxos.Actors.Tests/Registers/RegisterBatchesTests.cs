using System.Text;
using Paxos.Actors.Registers;
using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.Protocol.Registers;

namespace Paxos.Actors.Tests;

public sealed class RegisterBatchesTests
{
    private static readonly byte[] One = [1];

    [Fact]
    public async Task A_reset_replaces_half_of_a_transaction_or_of_another_reset()
    {
        var store = new ScriptedStore(
            new(RegisterEventKind.Put, 4, "a", One, 5) { HasMore = true },
            new(RegisterEventKind.Reset, 7, "b", One, 1),
            new(RegisterEventKind.Reset, 8, "c", One, 1),
            new(RegisterEventKind.Reset, 8, "c", One, 1),
            new(RegisterEventKind.Reset, 8, "d", One, 1),
            new(RegisterEventKind.Progress, 8, "", null, 0));

        var batch = Assert.Single(await store.WatchBatchesAsync("", isPrefix: true).ToListAsync());
        Assert.Equal((8UL, true, "cd"), (batch.Revision, batch.IsReset, string.Concat(batch.Events.Select(each => each.Key))));
    }

    [Fact]
    public async Task An_update_works_with_an_apps_own_store()
    {
        var register = new ScriptedStore().Register<int>("n");
        Assert.Equal(3UL, (await register.UpdateAsync(old => old + 1)).Version);
    }

    [Fact]
    public void A_stalled_watcher_does_not_pile_up_large_deletions()
    {
        var table = new RegisterTable();
        foreach (var key in Enumerable.Range(0, 200).Select(number => Encoding.UTF8.GetBytes($"{number}")))
            table.Set(table.Locate(key), new StoredRegister(key, new byte[100_000], 1, ulong.MaxValue, new CanonicalWriter()));
        var watcher = new RegisterWatcher("", isPrefix: true, after: 0, buffer: 10);

        Assert.Equal([true, false], ((ulong[])[2, 3]).Select(revision =>
            watcher.Offer(new Notified(revision, "", default) { Set = new DeletedKeys(table, new RegisterChange(null, revision).Encode()) })).ToList());
    }

    private sealed class ScriptedStore(params RegisterEvent[] events) : IRegisterStore
    {
        public IAsyncEnumerable<RegisterEvent> WatchAsync(
            string keyOrPrefix, bool isPrefix, WatchPosition? after, WatchOptions options, CancellationToken ct) =>
            events.ToAsyncEnumerable();

        public Task<RegisterItem?> ReadAsync(string key, Consistency consistency, CancellationToken ct) => Task.FromResult<RegisterItem?>(null);

        public Task<Written> WriteAsync(string key, ReadOnlyMemory<byte> value, Condition condition, TimeSpan? ttl, string? idempotencyKey, CancellationToken ct) =>
            Task.FromResult(new Written(condition == Condition.Absent, Created: true, Version: 3));

        public Task<Written> DeleteAsync(string key, Condition condition, string? idempotencyKey, CancellationToken ct) => throw new InvalidOperationException();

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

        public Task<RegisterPage> RangeAsync(string prefix, string? after, int limit, Consistency consistency, CancellationToken ct) => throw new InvalidOperationException();
    }
}
