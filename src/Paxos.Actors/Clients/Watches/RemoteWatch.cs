using System.Runtime.CompilerServices;
using Paxos.Actors.ClientWire;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Log;
using Proto = Paxos.Actors.Wire.Proto;

namespace Paxos.Actors.Clients;

/// <summary>A client's watch at one member. It ends if that member loses it, and <c>PositionedWatch</c> then opens another.</summary>
/// <param name="idle">Carries the watch while it has no events.</param>
/// <param name="ask">Makes the call that asks for the next events.</param>
internal sealed class RemoteWatch<TEvent>(
    ClientCalls client, IdleWatches idle, Func<Proto.WatchNext, Proto.Call> ask, Func<Proto.WatchEvent, TEvent> convert)
{
    public async IAsyncEnumerable<TEvent> RunAsync(
        string keyOrPrefix, bool isPrefix, ulong? after, WatchMode mode, [EnumeratorCancellation] CancellationToken ct)
    {
        var floor = client.Lineage?.Floor ?? 0;
        var next = new Proto.WatchNext { Id = (ulong)client.Sessions.Platform.Random.NextInt64(), Key = keyOrPrefix, IsPrefix = isPrefix };
        (next.IsLocal, next.IsInternal, next.HasAfter, next.After) = (mode.IsLocal, mode.IsInternal, after is not null, after ?? 0);
        // A consumer that cancels may never ask for another event.
        using var canceling = ct.Register(() => client.EndWatch(next.Id));
        try
        {
            for (IdleWatches.Inbox? inbox = null; ;)
            {
                if (inbox is not null)
                    await inbox.Arrival.WaitAsync(ct).ConfigureAwait(false);
                var page = inbox is null ? await NextAsync(next, ct).ConfigureAwait(false) : inbox.Take();
                // A page counts only if the client has not moved to a restored cluster, in which the position means nothing.
                if (page is null || client.Lineage?.Floor != floor)
                    yield break;
                foreach (var item in page.Items)
                {
                    yield return convert(item);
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

    /// <returns>Null: the watch begins again, at this member or at another one.</returns>
    private async Task<Proto.WatchPage?> NextAsync(Proto.WatchNext next, CancellationToken ct)
    {
        var (pace, isNew) = (next.IsInternal ? client.NewOwnWatches : client.NewWatches, next.Page == 0);
        while (true)
        {
            // A turn lasts for one attempt, so that watches which the member keeps refusing do not block the others.
            if (isNew)
                await pace.EnterAsync(ct).ConfigureAwait(false);
            try
            {
                var reply = await client.ExchangeAsync(new(ask(next), mayRepeat: false, isLimited: false), ct).ConfigureAwait(false);
                if (reply.Failed is null)
                    return reply.Events;
                var failure = CallFailure.FromProto(reply.Failed);
                if (!Retries.MayPass(failure, client.Sessions))
                    throw failure;
                await pace.PauseAsync(ct).ConfigureAwait(false);
                // The member still has the watch after an overload. A new one would have to repeat an unfinished reset.
                if (failure is not NotAppliedException { Reason: NotAppliedReason.Overloaded })
                    return null;
            }
            finally
            {
                if (isNew)
                    pace.Leave();
            }
        }
    }
}
