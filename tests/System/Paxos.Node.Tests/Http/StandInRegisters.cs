using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using System.Text;
using System.Threading.Channels;
using Paxos.Actors.Decisions;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Log;
using Paxos.Actors.Registers;

namespace Paxos.Node.Tests.Http;

/// <summary>Keeps registers in memory. Nothing expires.</summary>
internal sealed class StandInRegisters : IRegisterStore
{
    private readonly Lock gate = new();
    private readonly SortedDictionary<string, RegisterItem> items = new(ByBytes);
    private readonly Dictionary<string, (string Request, Written Result)> keyed = [];
    private readonly List<RegisterEvent> history = [];
    private readonly List<Channel<RegisterEvent>> watchers = [];
    private ulong revision;

    private static Comparer<string> ByBytes { get; } =
        Comparer<string>.Create((a, b) => Encoding.UTF8.GetBytes(a).AsSpan().SequenceCompareTo(Encoding.UTF8.GetBytes(b)));

    public Exception? Failure { get; set; }

    public ConcurrentQueue<(string Key, TimeSpan? Ttl, string? IdempotencyKey, Condition Condition)> Writes { get; } = [];

    public ConcurrentQueue<Consistency> Reads { get; } = [];

    // Watches from before this revision get a reset.
    public ulong CompactedThrough { get; set; }

    public int Watchers
    {
        get
        {
            lock (gate)
                return watchers.Count;
        }
    }

    public Task<RegisterItem?> ReadAsync(string key, Consistency consistency = Consistency.Linearizable, CancellationToken ct = default)
    {
        Check(key);
        Reads.Enqueue(consistency);
        lock (gate)
            return Task.FromResult(items.GetValueOrDefault(key));
    }

    public Task<Written> WriteAsync(
        string key, ReadOnlyMemory<byte> value, Condition condition = default, TimeSpan? ttl = null, string? idempotencyKey = null, CancellationToken ct = default)
    {
        Check(key);
        if (value.Length > IRegisterStore.MaxValueBytes)
            throw new ArgumentException("The value is too long.");
        Writes.Enqueue((key, ttl, idempotencyKey, condition));
        return Once(idempotencyKey, $"put {key} {Convert.ToHexString(value.Span)} {condition} {ttl}", () =>
        {
            var current = items.GetValueOrDefault(key)?.Version ?? 0;
            if (!Holds(condition, current))
                return new Written(false, false, current);
            items[key] = new RegisterItem(key, ++revision, value) { Ttl = ttl };
            Tell(new RegisterEvent(RegisterEventKind.Put, revision, key, value, revision));
            return new Written(true, current == 0, revision);
        });
    }

    public Task<Written> DeleteAsync(string key, Condition condition = default, string? idempotencyKey = null, CancellationToken ct = default)
    {
        Check(key);
        Writes.Enqueue((key, null, idempotencyKey, condition));
        return Once(idempotencyKey, $"delete {key} {condition}", () =>
        {
            var current = items.GetValueOrDefault(key)?.Version ?? 0;
            if (current == 0 || !Holds(condition, current))
                return new Written(false, false, current);
            items.Remove(key);
            revision++;
            Tell(new RegisterEvent(RegisterEventKind.Delete, revision, key, null, revision));
            return new Written(true, false, revision);
        });
    }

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
        string prefix, string? after = null, int limit = 100, Consistency consistency = Consistency.Linearizable, CancellationToken ct = default)
    {
        if (Failure is not null)
            throw Failure;
        Reads.Enqueue(consistency);
        lock (gate)
        {
            var found = items.Values
                .Where(item => item.Key.StartsWith(prefix, StringComparison.Ordinal) && (after is null || ByBytes.Compare(item.Key, after) > 0))
                .ToList();
            return Task.FromResult(new RegisterPage(revision, [.. found.Take(limit)], found.Count > limit ? found[limit - 1].Key : null));
        }
    }

    public IAsyncEnumerable<RegisterEvent> WatchAsync(
        string keyOrPrefix, bool isPrefix, WatchPosition? after, WatchOptions options, CancellationToken ct) =>
        new PositionedWatch<RegisterEvent, RegisterEvent>(
            () => new WatchSource(Hash: 0xab, OfFilter: 0xab, Floor: 0),
            (from, _, token) => StreamAsync(keyOrPrefix, isPrefix, from, token),
            next => WatchStep.Of(next, isPrefix),
            (next, cursor) => next with { Position = cursor.Position!.Value }).RunAsync(after, keyOrPrefix, isPrefix, default, ct);

    private async IAsyncEnumerable<RegisterEvent> StreamAsync(
        string keyOrPrefix, bool isPrefix, ulong? from, [EnumeratorCancellation] CancellationToken ct)
    {
        if (Failure is not null)
            throw Failure;
        var channel = Channel.CreateUnbounded<RegisterEvent>();
        lock (gate)
        {
            foreach (var e in from >= CompactedThrough ? history.Where(e => e.Revision > from) : Now(keyOrPrefix, isPrefix))
                channel.Writer.TryWrite(e);
            watchers.Add(channel);
        }
        try
        {
            await foreach (var e in channel.Reader.ReadAllAsync(ct))
            {
                if (e.Kind == RegisterEventKind.Progress || (isPrefix ? e.Key.StartsWith(keyOrPrefix, StringComparison.Ordinal) : e.Key == keyOrPrefix))
                    yield return e;
            }
        }
        finally
        {
            lock (gate)
                watchers.Remove(channel);
        }
    }

    public Task WatchedAsync() => Processes.Eventually.HoldsAsync(() => Task.FromResult(Watchers > 0), () => "nobody began to watch");

    public void Progress()
    {
        lock (gate)
            Tell(new RegisterEvent(RegisterEventKind.Progress, revision, "", null, 0));
    }

    // All watches of a prefix get the current state again.
    public void FallBehind()
    {
        lock (gate)
        {
            foreach (var e in Now("", isPrefix: true))
                watchers.ForEach(watcher => watcher.Writer.TryWrite(e));
        }
    }

    // A stream that ends without an exception would be resumed at once, and no client would notice.
    public void EndWatches(Exception? with = null)
    {
        with ??= new NotAppliedException(NotAppliedReason.NoQuorum, "The watch has ended.");
        lock (gate)
            watchers.ForEach(watcher => watcher.Writer.TryComplete(with));
    }

    private static bool Holds(Condition condition, ulong version) => condition.Versions?.Contains(version) ?? (condition.Version ?? version) == version;

    private List<RegisterEvent> Now(string keyOrPrefix, bool isPrefix)
    {
        var found = items.Values.Where(item => isPrefix ? item.Key.StartsWith(keyOrPrefix, StringComparison.Ordinal) : item.Key == keyOrPrefix)
            .Select(item => new RegisterEvent(RegisterEventKind.Reset, revision, item.Key, item.Value, item.Version))
            .DefaultIfEmpty(new RegisterEvent(RegisterEventKind.Reset, revision, keyOrPrefix, null, 0))
            .ToList();
        if (isPrefix)
            found.Add(new RegisterEvent(RegisterEventKind.Progress, revision, keyOrPrefix, null, 0));
        return found;
    }

    private void Tell(RegisterEvent e)
    {
        if (e.Kind != RegisterEventKind.Progress)
            history.Add(e);
        watchers.ForEach(watcher => watcher.Writer.TryWrite(e));
    }

    private Task<Written> Once(string? idempotencyKey, string request, Func<Written> apply)
    {
        lock (gate)
        {
            if (idempotencyKey is null)
                return Task.FromResult(apply());
            if (keyed.TryGetValue(idempotencyKey, out var before))
            {
                return before.Request == request
                    ? Task.FromResult(before.Result)
                    : throw new KeyConflictException($"The idempotency key '{idempotencyKey}' was used for another command.");
            }
            var result = apply();
            keyed[idempotencyKey] = (request, result);
            return Task.FromResult(result);
        }
    }

    private void Check(string key)
    {
        if (InstanceName.Problem(key) is { } problem)
            throw new ArgumentException(problem);
        if (Failure is not null)
            throw Failure;
    }
}
