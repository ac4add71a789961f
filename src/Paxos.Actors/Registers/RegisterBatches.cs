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
    public WatchPosition Position { get => position.Value ?? Revision; init => position = new(value); }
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

    // A client that changes to another member may get a new reset in the middle of a transaction or of a reset.
    private static bool Continues(RegisterEvent last, RegisterEvent next) =>
        last.Kind == RegisterEventKind.Reset && last.Revision == next.Revision && RegisterKey.ByBytes.Compare(last.Key, next.Key) < 0;
}
