using System.Runtime.CompilerServices;
using Paxos.Protocol.Registers;

namespace Paxos.Actors.Registers;

/// <summary>All changes of the watched keys at one revision, or their whole state.</summary>
/// <param name="Revision">The revision of the store after this batch.</param>
/// <param name="IsReset">True: the events are all watched keys that exist, and replace what the caller has.</param>
/// <param name="Events">Empty in a batch that is not a reset: nothing has changed up to this revision.</param>
public sealed record RegisterBatch(ulong Revision, bool IsReset, IReadOnlyList<RegisterEvent> Events)
{
    private readonly Uncompared<WatchPosition?> position;

    /// <inheritdoc cref="Change{T}.Position"/>
    public WatchPosition Position { get => position.Value ?? WatchPosition.EndOf(Revision); init => position = new(value); }
}

/// <summary>All readable changes of the watched keys at one revision, or their whole state.</summary>
/// <param name="IsReset">
/// True: the changes are all watched keys that exist, and replace what the caller has. An unreadable key has its last readable value, and
/// is left out only if the caller has got none.
/// </param>
/// <param name="Changes">Empty only in a reset.</param>
public sealed record RegisterBatch<T>(ulong Revision, bool IsReset, IReadOnlyList<Change<T>> Changes)
{
    private readonly Uncompared<WatchPosition?> position;

    /// <inheritdoc cref="Change{T}.Position"/>
    public WatchPosition Position { get => position.Value ?? WatchPosition.EndOf(Revision); init => position = new(value); }
}

public static class RegisterBatches
{
    /// <summary>Watches like <see cref="IRegisterStore.WatchAsync"/>, but returns only whole transactions and whole resets.</summary>
    /// <remarks>After a position inside a transaction, the first batch has the rest of that transaction.</remarks>
    public static async IAsyncEnumerable<RegisterBatch> WatchBatchesAsync(
        this IRegisterStore store,
        string keyOrPrefix,
        bool isPrefix,
        WatchPosition? after = null,
        WatchOptions options = default,
        [EnumeratorCancellation] CancellationToken ct = default)
    {
        List<RegisterEvent> events = [];
        await foreach (var next in store.WatchAsync(keyOrPrefix, isPrefix, after, options, ct).ConfigureAwait(false))
        {
            if (next.Kind == RegisterEventKind.Reset && events is [.., var last] && !Continues(last, next))
                events.Clear();
            if (next.Kind != RegisterEventKind.Progress)
                events.Add(next);
            if (next.HasMore || (isPrefix && next.Kind == RegisterEventKind.Reset))
                continue;
            var isReset = events is [{ Kind: RegisterEventKind.Reset }, ..];
            events.RemoveAll(each => each is { Kind: RegisterEventKind.Reset, Value: null });
            yield return new RegisterBatch(next.Revision, isReset, events) { Position = next.Position };
            events = [];
        }
    }

    /// <summary>
    /// Watches whole transactions and whole resets, and decodes their values. An unreadable value is logged and skipped
    /// (<see cref="WatchOptions.OnUnreadable"/>), and its key never looks deleted.
    /// </summary>
    /// <remarks>Like a view, the watch keeps the last readable value of each key in memory.</remarks>
    /// <param name="codec">Null: <see cref="RegisterCodec.For"/>.</param>
    public static async IAsyncEnumerable<RegisterBatch<T>> WatchBatchesAsync<T>(
        this IRegisterStore store,
        string keyOrPrefix,
        bool isPrefix,
        WatchPosition? after = null,
        WatchOptions options = default,
        ICodec<T>? codec = null,
        [EnumeratorCancellation] CancellationToken ct = default)
    {
        var values = new WatchedValues<T>(isPrefix, resumes: after is not null, new RegisterDecoder<T>(store, codec), options.OnUnreadable);
        await foreach (var batch in store.WatchBatchesAsync(keyOrPrefix, isPrefix, after, options, ct).ConfigureAwait(false))
        {
            if (values.Next(batch) is { } decoded)
                yield return decoded;
        }
    }

    // A client that changes to another member may get a new reset in the middle of a transaction or of a reset.
    private static bool Continues(RegisterEvent last, RegisterEvent next) =>
        last.Kind == RegisterEventKind.Reset && last.Revision == next.Revision && RegisterKey.ByBytes.Compare(last.Key, next.Key) < 0;
}
