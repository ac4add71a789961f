using Paxos.Actors.Decisions;
using Paxos.Protocol.Registers;

namespace Paxos.Actors.Registers;

internal sealed class PartitionedRegisters(IReadOnlyList<IRegisterStore> groups) : IRegisterStore
{
    public Task<RegisterItem?> ReadAsync(string key, Consistency consistency = Consistency.Linearizable, CancellationToken ct = default) =>
        GroupOf(key).ReadAsync(key, consistency, ct);

    public Task<Written> WriteAsync(
        string key, ReadOnlyMemory<byte> value, Condition condition = default, TimeSpan? ttl = null, string? idempotencyKey = null, CancellationToken ct = default) =>
        GroupOf(key).WriteAsync(key, value, condition, ttl, idempotencyKey, ct);

    public Task<Written> DeleteAsync(string key, Condition condition = default, string? idempotencyKey = null, CancellationToken ct = default) =>
        GroupOf(key).DeleteAsync(key, condition, idempotencyKey, ct);

    public async Task<RegisterPage> RangeAsync(
        string prefix, string? after = null, int limit = 100, Consistency consistency = Consistency.Linearizable, CancellationToken ct = default)
    {
        var pages = await Task.WhenAll(groups.Select(group => group.RangeAsync(prefix, after, limit, consistency, ct))).ConfigureAwait(false);
        // A group may have more keys after its page. So the combined page must end where the first of these pages ends.
        var end = pages.Select(page => page.Next).OfType<string>().Min(RegisterKey.ByBytes);
        var items = new List<RegisterItem>();
        var bytes = 0L;
        var isCut = false;
        foreach (var item in pages.SelectMany(page => page.Items).OrderBy(item => item.Key, RegisterKey.ByBytes))
        {
            bytes += item.Value.Length;
            isCut = (end is not null && RegisterKey.ByBytes.Compare(item.Key, end) > 0)
                || items.Count == limit
                || (items.Count > 0 && bytes > RegisterQuery.MaxPageBytes);
            if (isCut)
                break;
            items.Add(item);
        }
        // A watch that begins after the lowest revision misses no change of these keys.
        return new RegisterPage(pages.Min(page => page.Revision), items, isCut || end is not null ? items[^1].Key : null);
    }

    public IAsyncEnumerable<RegisterEvent> WatchAsync(string keyOrPrefix, bool isPrefix, ulong? after = null, CancellationToken ct = default) => isPrefix
        ? throw new ArgumentException(
            $"Keys are spread over {groups.Count} groups (paxos.registers.groups), and changes have no common order across groups, so a prefix can't be "
            + "watched. Watch each key alone.", nameof(isPrefix))
        : GroupOf(keyOrPrefix).WatchAsync(keyOrPrefix, isPrefix: false, after, ct);

    private IRegisterStore GroupOf(string key) => InstanceName.Problem(key) is { } problem
        ? throw new ArgumentException(problem, nameof(key))
        : groups[RegisterGroups.IndexOf(key, groups.Count)];
}
