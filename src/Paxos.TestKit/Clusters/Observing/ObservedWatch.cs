using System.Diagnostics;
using System.Runtime.CompilerServices;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Log;
using Paxos.Actors.Registers;
using Paxos.TestKit.Runtime;

namespace Paxos.TestKit.Clusters;

/// <summary>
/// Passes the events of one watch to the app. A fault lets the watch miss a change, as if the history no longer had it. A new watch then
/// takes its place, so the reset comes from the node. The app's positions are made from these events, so they hold across the reset.
/// </summary>
internal sealed class ObservedWatch<T>(string name, VirtualProcess process, ProcessObserver observer, ApiFaults faults)
{
    private static readonly TimeSpan RetryAfter = TimeSpan.FromMilliseconds(100);

    // The last event that the app has got or missed.
    private Item? last;

    // True from a missed change to the end of its reset.
    private bool isInjecting;

    // The stream of a client ends when it leaves its member.
    private bool hasEnded;

    public async IAsyncEnumerable<T> ReadAsync(
        IAsyncEnumerable<T> events, Func<IAsyncEnumerable<T>> reopen, [EnumeratorCancellation] CancellationToken ct = default)
    {
        try
        {
            for (var source = events; !hasEnded; source = reopen())
            {
                var reader = source.GetAsyncEnumerator(ct);
                await using var closing = reader.ConfigureAwait(false);
                while (await TryReadAsync(reader, ct).ConfigureAwait(false))
                    yield return reader.Current;
            }
        }
        finally
        {
            faults.PendingResets.Remove(this);
        }
    }

    private static Item ItemOf(T next) => next switch
    {
        RegisterEvent { Kind: RegisterEventKind.Put } it => new(it.Version, Change: $"write '{it.Key}'"),
        RegisterEvent { Kind: RegisterEventKind.Delete } it => new(it.Version, Change: $"delete '{it.Key}'"),
        RegisterEvent it => new(it.Revision, IsReset: it.Kind == RegisterEventKind.Reset),
        TopicEvent { Kind: TopicEventKind.Notification } it => new(it.Index, Change: $"notify '{it.Topic}'"),
        TopicEvent it => new(it.Index, IsReset: it.Kind == TopicEventKind.Reset),
        _ => throw new UnreachableException(),
    };

    // Returns false if the watch must begin again, or the stream has ended.
    private async Task<bool> TryReadAsync(IAsyncEnumerator<T> reader, CancellationToken ct)
    {
        try
        {
            hasEnded = !await reader.MoveNextAsync().ConfigureAwait(false);
            if (hasEnded)
                return false;
            var next = ItemOf(reader.Current);
            // A local watch of a client may have begun again at a member that is behind, and a watch never goes back in time.
            if (faults.PendingResets.ContainsKey(this) && next.Revision < last!.Revision)
            {
                await Task.Delay(RetryAfter, process.Clock, ct).ConfigureAwait(false);
                return false;
            }
            faults.PendingResets.Remove(this);
            (var previous, last) = (last, next);
            isInjecting &= next.IsReset;
            if (isInjecting)
                faults.InjectedResets.Add((name, process, next.Revision));
            // All rows of one reset are equal items.
            if (next.IsReset && previous is not null && previous != next)
            {
                observer.Count(ApiEvent.WatchReset);
                observer.Tell($"watch '{name}' → reset at the revision {next.Revision}", isNotable: true);
            }
            var beginsRevision = previous is null || next.Revision > previous.Revision;
            return next.Change is null || !beginsRevision || !await MissesAsync(next.Change, ct).ConfigureAwait(false);
        }
        catch (PaxosException e)
        {
            observer.Count(ApiEvent.EndedWatch);
            observer.Tell($"watch '{name}' → {CallWords.Failure(e)}", isNotable: true);
            throw;
        }
    }

    private async Task<bool> MissesAsync(string change, CancellationToken ct)
    {
        if (observer.Offer(Moment.Changed, change))
            await observer.ResumedAsync().ConfigureAwait(false);
        if (faults.EndOf(RandomKind.WatchReset, process) is not { } end)
            return false;
        (faults.PendingResets[this], isInjecting) = (process, true);
        observer.Tell($"watch '{name}' falls behind the history, and misses: {change}", isNotable: true);
        await end.WaitAsync(ct).ConfigureAwait(false);
        await observer.ResumedAsync().ConfigureAwait(false);
        return true;
    }

    /// <param name="Change">Null for a reset or a progress event.</param>
    private sealed record Item(ulong Revision, string? Change = null, bool IsReset = false);
}
