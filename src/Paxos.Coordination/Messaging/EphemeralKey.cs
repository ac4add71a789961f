using System.Diagnostics.CodeAnalysis;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Log;
using Paxos.Actors.Registers;

namespace Paxos.Coordination.Messaging;

/// <summary>A register in its own session. It is lost if the session ends, the key is deleted, or a change or its watch fails.</summary>
[SuppressMessage("Usage", "CA2213", Justification = "The source ends with the session, and background work may still cancel it.")]
internal sealed class EphemeralKey(IRegisterStore store, IRegisterSession session, string key, byte[] value) : IHeldLock
{
    private static readonly TimeSpan WriteAgainAfter = TimeSpan.FromMilliseconds(100);

    private readonly CancellationTokenSource lost = CancellationTokenSource.CreateLinkedTokenSource(session.Ended);
    private readonly Lock gate = new();

    // The newest value that has not been sent.
    private Func<byte[]>? waiting;
    private bool isWriting;

    public ulong Token => 0;

    public CancellationToken Lost => lost.Token;

    public bool IsHeld => !lost.IsCancellationRequested && session is not RegisterSession { IsOverdue: true };

    public static async Task<IHeldLock> CreateAsync(IRegisterStore store, string key, byte[] value, TimeSpan timeout, CancellationToken ct)
    {
        var created = new EphemeralKey(store, await store.OpenSessionAsync(timeout, ct).ConfigureAwait(false), key, value);
        try
        {
            await created.WriteAsync(value, ct).ConfigureAwait(false);
        }
        catch
        {
            await created.DisposeAsync().ConfigureAwait(false);
            throw;
        }
        _ = created.AwaitDeletionAsync();
        return created;
    }

    /// <summary>Writes another value after the write in flight, instead of any value that still waits.</summary>
    public void Change(Func<byte[]> encode)
    {
        lock (gate)
        {
            waiting = encode;
            if (isWriting)
                return;
            isWriting = true;
        }
        _ = WriteChangesAsync();
    }

    public ValueTask DisposeAsync()
    {
        lost.Cancel();
        return session.DisposeAsync();
    }

    private Task<Written> WriteAsync(byte[] next, CancellationToken ct) => store.PutAsync(key, next, new() { Session = session.Id }, ct);

    // Only one write is in flight, so that no value overtakes a newer one.
    private async Task WriteChangesAsync()
    {
        try
        {
            while (TakeWaiting() is { } encode)
            {
                var next = encode();
                if (next.AsSpan().SequenceEqual(value) || await TryWriteAsync(next).ConfigureAwait(false))
                    continue;
                lock (gate)
                    waiting ??= encode;
                await Task.Delay(WriteAgainAfter, IHasContext.PlatformOf(store).Time, Lost).ConfigureAwait(false);
            }
        }
        // The write may still arrive after a later one, so its session must end. The next session reports a value that is invalid.
        catch (Exception)
        {
            lost.Cancel();
        }
    }

    private Func<byte[]>? TakeWaiting()
    {
        lock (gate)
        {
            (var taken, waiting) = (waiting, null);
            isWriting = taken is not null;
            return taken;
        }
    }

    // A write that is refused as overloaded cannot arrive later, so the key may stay.
    private async Task<bool> TryWriteAsync(byte[] next)
    {
        try
        {
            await WriteAsync(next, Lost).ConfigureAwait(false);
            value = next;
            return true;
        }
        catch (NotAppliedException e) when (e.Reason == NotAppliedReason.Overloaded)
        {
            return false;
        }
    }

    // A late write of an earlier holder attaches the key to that holder's session, and the key is then deleted with that session.
    private async Task AwaitDeletionAsync()
    {
        var changes = store is ReplicatedRegisters replicated
            ? replicated.WatchAsync(key, isPrefix: false, after: null, new WatchMode { IsInternal = true }, Lost)
            : store.WatchAsync(key, isPrefix: false, ct: Lost);
        var deletion = changes.FirstAsync(change => change is { Kind: not RegisterEventKind.Progress, Value: null }, Lost).AsTask();
        await ((Task)deletion).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        // A watch outlasts outages. So it has lost its permission or its node, and would miss a deletion.
        if (deletion.IsCompletedSuccessfully || deletion.Exception?.InnerException is PaxosException)
            lost.Cancel();
    }
}
