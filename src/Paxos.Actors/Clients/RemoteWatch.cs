using System.Runtime.CompilerServices;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Log;
using Paxos.Actors.Platforms;
using Paxos.Actors.Registers;
using Proto = Paxos.Actors.Wire.Proto;

namespace Paxos.Actors.Clients;

/// <summary>One watch of a client, at one member after another. No event is missing or repeated.</summary>
/// <param name="ask">Makes the call that asks for the next events.</param>
internal sealed class RemoteWatch<TEvent>(
    ClientCalls client, Func<Proto.WatchNext, Proto.Call> ask, Func<Proto.WatchEvent, TEvent> convert, Func<TEvent, WatchStep> stepOf)
{
    private static readonly TimeSpan PauseBeforeReopening = TimeSpan.FromMilliseconds(100);

    private readonly Platform platform = client.Sessions.Platform;

    public async IAsyncEnumerable<TEvent> RunAsync(
        string keyOrPrefix, bool isPrefix, ulong? after, WatchMode mode, [EnumeratorCancellation] CancellationToken ct)
    {
        var cursor = new WatchCursor(after, keyOrPrefix, isPrefix);
        var since = new StrongBox<long?>();
        for (var isBehind = false; ;)
        {
            var floor = client.Lineage?.Floor ?? 0;
            cursor.Follow(new WatchSource { Floor = floor });
            var next = new Proto.WatchNext { Id = (ulong)platform.Random.NextInt64(), Key = keyOrPrefix, IsPrefix = isPrefix };
            // A member that lags may never reach the consumer's revision, so only a linearizable reset is sure to come.
            (next.IsLocal, next.IsInternal, isBehind) = (mode.IsLocal && !isBehind, mode.IsInternal, false);
            if (cursor.Begin() is { } from)
                (next.HasAfter, next.After) = (true, from);
            while (!isBehind && await NextAsync(ask(next), mode, since, ct).ConfigureAwait(false) is { } page)
            {
                // The client has met a restored cluster, in which the position means nothing.
                if (client.Lineage?.Floor != floor)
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
                next = next.Clone();
                next.Page++;
            }
        }
    }

    /// <returns>Null: the watch begins again, at this member or at another one.</returns>
    /// <param name="since">When a series of refusals with <see cref="NotAppliedReason.NotMember"/> began, or null.</param>
    private async Task<Proto.WatchPage?> NextAsync(Proto.Call next, WatchMode mode, StrongBox<long?> since, CancellationToken ct)
    {
        try
        {
            var page = (await client.CallAsync(next, mayRepeat: false, ct, isLimited: !mode.IsInternal).ConfigureAwait(false)).Events;
            since.Value = null;
            return page;
        }
        catch (WatchLostException)
        {
            return null;
        }
        catch (PaxosException e) when (MayPass(e, since.Value))
        {
            var isOut = e is NotAppliedException { Reason: NotAppliedReason.NotMember };
            since.Value = isOut ? since.Value ?? platform.Time.GetTimestamp() : null;
            await Task.Delay(PauseBeforeReopening, platform.Time, ct).ConfigureAwait(false);
            return null;
        }
    }

    private bool MayPass(PaxosException failure, long? since) => !client.Sessions.Stopped.IsCancellationRequested && failure switch
    {
        NotAppliedException { Reason: NotAppliedReason.Forbidden } => false,
        // The group has stopped on all members that the client reaches.
        NotAppliedException { Reason: NotAppliedReason.NotMember } =>
            since is null || platform.Time.GetElapsedTime(since.Value) < client.Patience,
        _ => failure is NotAppliedException or OutcomeUnknownException,
    };
}
