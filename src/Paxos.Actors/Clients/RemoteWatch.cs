using System.Runtime.CompilerServices;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Log;
using Paxos.Actors.Platforms;
using Paxos.Actors.Registers;
using Proto = Paxos.Actors.Wire.Proto;

namespace Paxos.Actors.Clients;

/// <summary>One watch of a client, at one member after another. No event is missing or repeated, and no outage ends it.</summary>
/// <param name="idle">Carries the watch while it has no events.</param>
/// <param name="ask">Makes the call that asks for the next events.</param>
internal sealed class RemoteWatch<TEvent>(
    ClientCalls client,
    IdleWatches idle,
    Func<Proto.WatchNext, Proto.Call> ask,
    Func<Proto.WatchEvent, TEvent> convert,
    Func<TEvent, WatchStep> stepOf)
{
    private static readonly TimeSpan PauseAfterFailure = TimeSpan.FromMilliseconds(100);

    private readonly Platform platform = client.Sessions.Platform;

    public async IAsyncEnumerable<TEvent> RunAsync(
        string keyOrPrefix, bool isPrefix, ulong? after, WatchMode mode, [EnumeratorCancellation] CancellationToken ct)
    {
        var cursor = new WatchCursor(WatchPosition.EndOf(after), keyOrPrefix, isPrefix);
        for (var isBehind = false; ;)
        {
            var floor = client.Lineage?.Floor ?? 0;
            cursor.Follow(new WatchSource { Floor = floor });
            var next = new Proto.WatchNext { Id = (ulong)platform.Random.NextInt64(), Key = keyOrPrefix, IsPrefix = isPrefix };
            // A member that lags may never reach the consumer's revision, so only a linearizable reset is sure to come.
            (next.IsLocal, next.IsInternal, isBehind) = (mode.IsLocal && !isBehind, mode.IsInternal, false);
            if (cursor.Begin() is { } from)
                (next.HasAfter, next.After) = (true, from);
            // A consumer that cancels may never ask for another event.
            using var canceling = ct.Register(() => client.EndWatch(next.Id));
            try
            {
                for (IdleWatches.Inbox? inbox = null; !isBehind;)
                {
                    if (inbox is not null)
                        await inbox.Arrival.WaitAsync(ct).ConfigureAwait(false);
                    var page = inbox is null ? await NextAsync(next, ct).ConfigureAwait(false) : inbox.Take();
                    // A page counts only if the client has not moved to a restored cluster, in which the position means nothing.
                    if (page is null || client.Lineage?.Floor != floor)
                        break;
                    foreach (var item in page.Items)
                    {
                        var @event = convert(item);
                        var step = stepOf(@event);
                        isBehind = next.IsLocal && cursor.IsBehind(step);
                        if (isBehind)
                            break;
                        if (cursor.Take(step))
                            yield return @event;
                        ct.ThrowIfCancellationRequested();
                    }
                    if (inbox is null)
                        next = new Proto.WatchNext(next) { Page = next.Page + 1 };
                    inbox = page.IsIdle ? inbox ?? idle.Add(next.Id) : null;
                }
            }
            finally
            {
                idle.Remove(next.Id);
                client.EndWatch(next.Id);
            }
        }
    }

    /// <returns>Null: the watch begins again, at this member or at another one.</returns>
    private async Task<Proto.WatchPage?> NextAsync(Proto.WatchNext next, CancellationToken ct)
    {
        while (true)
        {
            try
            {
                return (await client.CallAsync(ask(next), mayRepeat: false, ct, isLimited: !next.IsInternal).ConfigureAwait(false)).Events;
            }
            catch (PaxosException e) when (MayPass(e))
            {
                await Task.Delay(PauseAfterFailure, platform.Time, ct).ConfigureAwait(false);
                // The member still has the watch after an overload. A new one would have to repeat an unfinished reset.
                if (e is not NotAppliedException { Reason: NotAppliedReason.Overloaded })
                    return null;
            }
        }
    }

    private bool MayPass(PaxosException failure) => !client.Sessions.Stopped.IsCancellationRequested
        && failure is NotAppliedException { Reason: not NotAppliedReason.Forbidden } or OutcomeUnknownException;
}
