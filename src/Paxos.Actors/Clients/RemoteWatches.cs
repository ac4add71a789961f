using System.Runtime.CompilerServices;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Log;
using Paxos.Actors.Platforms;
using Proto = Paxos.Actors.Wire.Proto;

namespace Paxos.Actors.Clients;

/// <summary>Watches at one member after another. No event is missing or repeated.</summary>
internal sealed class RemoteWatches(ClientCalls client)
{
    private static readonly TimeSpan PauseBeforeReopening = TimeSpan.FromMilliseconds(100);

    private readonly Platform platform = client.Sessions.Platform;

    /// <param name="ask">Makes the call that asks for the next events.</param>
    public async IAsyncEnumerable<Proto.WatchEvent> WatchAsync(
        Func<Proto.WatchNext, Proto.Call> ask,
        string keyOrPrefix,
        bool isPrefix,
        ulong? after,
        WatchMode mode,
        [EnumeratorCancellation] CancellationToken ct)
    {
        var position = new WatchPosition(after, isPrefix);
        var since = new StrongBox<long?>();
        while (true)
        {
            var next = new Proto.WatchNext { Id = (ulong)platform.Random.NextInt64(), Key = keyOrPrefix };
            (next.IsPrefix, next.IsLocal, next.IsInternal) = (isPrefix, mode.IsLocal, mode.IsInternal);
            if (position.Reopen() is { } from)
                (next.HasAfter, next.After) = (true, from);
            while (await NextAsync(ask(next), mode, since, ct).ConfigureAwait(false) is { } page)
            {
                var isBehind = false;
                foreach (var @event in page.Items)
                {
                    isBehind = position.IsBehind(@event);
                    if (isBehind)
                        break;
                    if (position.Take(@event))
                        yield return @event;
                    ct.ThrowIfCancellationRequested();
                }
                if (isBehind)
                {
                    await Task.Delay(PauseBeforeReopening, platform.Time, ct).ConfigureAwait(false);
                    break;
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
