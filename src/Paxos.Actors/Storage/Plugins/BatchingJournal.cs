using System.Collections.Immutable;
using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Journal;
using Paxos.Actors.Platforms;

namespace Paxos.Actors.Storage;

/// <summary>The sender gets a <see cref="FileLost"/>, or no answer.</summary>
internal sealed record FindLostFiles : INoSerializationVerificationNeeded;

/// <summary>A journal plugin in which the events that several actors write at the same time share one commit and one sync.</summary>
/// <remarks>
/// <see cref="CommitNow"/> arrives behind all writes that are already in the mailbox, so they share a commit. Reads and deletions also
/// go through the mailbox. Otherwise an actor that restarts could get a sequence number that is already taken.
/// </remarks>
internal abstract class BatchingJournal<TStore> : AsyncWriteJournal
    where TStore : class, IJournalStore
{
    private readonly IActorRef self;
    private readonly JournalRows rows;
    private readonly BatchSettings settings;

    // Replays that will read another slice. Their records must not be deleted, because missing ones would look like damage.
    private readonly Dictionary<Task, string> replays = [];
    private List<PendingWrite> pending = [];
    private long pendingBytes;
    private List<PendingWrite> committing = [];
    private TStore? store;
    private bool isStopped;

    protected BatchingJournal(BatchSettings settings)
    {
        self = Self;
        rows = new JournalRows(((ExtendedActorSystem)Context.System).Serialization, Platform);
        this.settings = settings;
    }

    /// <summary>The path of the plugin's section, because Akka names the actor after it.</summary>
    protected static string SectionPath => Context.Self.Path.Name;

    protected Platform Platform { get; } = Platform.Of(Context.System);

    protected abstract TStore OpenStore();

    /// <summary>Called in this actor after records were deleted.</summary>
    protected virtual void OnDeleted(TStore store) { }

    /// <summary>Called in this actor after each turn that may have changed the store.</summary>
    protected virtual void OnUsed(TStore store) { }

    protected override void PostStop()
    {
        // Waiting writes get no answer, because the child that sends Akka's answers has already stopped.
        isStopped = true;
        Close();
        base.PostStop();
    }

    protected override Task<IImmutableList<Exception>> WriteMessagesAsync(IEnumerable<AtomicWrite> messages, CancellationToken cancellationToken)
    {
        var write = rows.Encode(messages);
        if (write.Rows.Count == 0)
            return Task.FromResult(write.Rejections!);
        pending.Add(write);
        pendingBytes += write.Bytes;
        if (pending.Count == 1)
            self.Tell(CommitNow.Instance, ActorRefs.NoSender);
        if (pendingBytes >= settings.CommitBytes)
            Commit();
        return write.Done.Task;
    }

    public override Task<long> ReadHighestSequenceNrAsync(string persistenceId, long fromSequenceNr, CancellationToken cancellationToken) =>
        InTurn(open => open.HighestSequenceNumber(persistenceId));

    public override Task ReplayMessagesAsync(
        IActorContext context, string persistenceId, long fromSequenceNr, long toSequenceNr, long max, Action<IPersistentRepresentation> recoveryCallback)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        ReadNext(fromSequenceNr, max);
        return done.Task;

        // Other actors have their turn between two slices. The replay uses no other thread, because all are busy when a node starts.
        void ReadNext(long from, long left) => self.Tell(new Work(() => Read(from, left)), ActorRefs.NoSender);

        void Read(long from, long left)
        {
            replays.Remove(done.Task);
            try
            {
                var (count, last) = ReplaySlice(persistenceId, from, toSequenceNr, Math.Min(left, settings.ReplayRows), recoveryCallback);
                if (count == 0 || count == left || last >= toSequenceNr)
                {
                    done.SetResult();
                    return;
                }
                replays.Add(done.Task, persistenceId);
                ReadNext(last + 1, left - count);
            }
            catch (Exception e)
            {
                RecoverFrom(e);
                done.SetException(e);
            }
        }
    }

    protected override async Task DeleteMessagesToAsync(string persistenceId, long toSequenceNr, CancellationToken cancellationToken)
    {
        // A cancelled deletion was reported as failed, and the caller may ask again.
        while (!cancellationToken.IsCancellationRequested)
        {
            var (hasMore, replay) = await InTurn(open => DeleteSlice(open, persistenceId, toSequenceNr)).ConfigureAwait(false);
            if (!hasMore)
                return;
            await replay.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    protected override bool ReceivePluginInternal(object message)
    {
        switch (message)
        {
            case CommitNow:
                Commit();
                break;
            case Work work:
                work.Run();
                break;
            case FindLostFiles:
                if (store?.FindLostFile() is { } lost)
                    Sender.Tell(new FileLost(lost));
                return true;
            default:
                return false;
        }
        if (store is not null)
            OnUsed(store);
        return true;
    }

    /// <returns>Whether there is more to delete, and the replay that must end first.</returns>
    private (bool HasMore, Task Replay) DeleteSlice(TStore open, string persistenceId, long to)
    {
        foreach (var (replay, reader) in replays)
        {
            if (reader == persistenceId)
                return (true, replay);
        }
        var hasMore = open.DeleteSome(persistenceId, to);
        OnDeleted(open);
        return (hasMore, Task.CompletedTask);
    }

    private (long Count, long Last) ReplaySlice(
        string persistenceId, long from, long to, long limit, Action<IPersistentRepresentation> recoveryCallback)
    {
        var (count, last, bytes) = (0L, 0L, 0L);
        foreach (var row in Open().Read(persistenceId, from, to, limit))
        {
            recoveryCallback(rows.Decode(row));
            count++;
            last = row.SequenceNumber;
            bytes += row.Message.Length;
            if (bytes >= settings.ReplayBytes)
                break;
        }
        return (count, last);
    }

    // Runs the work in this actor, because the base class continues on other threads after its first await.
    private Task<T> InTurn<T>(Func<TStore, T> work)
    {
        var done = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        Later(open => done.SetResult(work(open)), done.SetException);
        return done.Task;
    }

    /// <summary>Runs the work in this actor, behind the messages in its mailbox.</summary>
    protected void Later(Action<TStore> work, Action<Exception> onFailure)
    {
        self.Tell(new Work(Run), ActorRefs.NoSender);

        void Run()
        {
            try
            {
                work(Open());
            }
            catch (Exception e)
            {
                RecoverFrom(e);
                onFailure(e);
            }
        }
    }

    private void Commit()
    {
        if (pending.Count == 0)
            return;
        (pending, committing, pendingBytes) = (committing, pending, 0);
        if (TryCommit(committing) is { } mistake)
        {
            // If the store refused a row, the other writes must not fail with it, so each write is tried alone.
            var isOfOne = committing.Count > 1 && store?.IsRefusal(mistake) == true;
            foreach (var write in committing)
            {
                if (!isOfOne)
                    write.Done.TrySetException(mistake);
                else if (TryCommit([write]) is { } own)
                    write.Done.TrySetException(own);
                else
                    write.Done.TrySetResult(write.Rejections!);
            }
        }
        else
        {
            foreach (var write in committing)
                write.Done.TrySetResult(write.Rejections!);
        }
        committing.Clear();
    }

    // Returns null if the writes are durable.
    private Exception? TryCommit(List<PendingWrite> writes)
    {
        try
        {
            Open().Insert(writes);
            return null;
        }
        catch (Exception e)
        {
            RecoverFrom(e);
            return e;
        }
    }

    // Opened lazily, so that the next write retries after a failed open. Work of a stopped actor must not open the file again.
    private TStore Open()
    {
        ObjectDisposedException.ThrowIf(isStopped, this);
        return store ??= OpenStore();
    }

    private void RecoverFrom(Exception failure)
    {
        if (store?.TryGoOn(failure) != true)
            Close();
    }

    private void Close()
    {
        store?.Dispose();
        store = null;
    }

    private sealed class CommitNow : INoSerializationVerificationNeeded
    {
        public static readonly CommitNow Instance = new();
    }

    private sealed record Work(Action Run) : INoSerializationVerificationNeeded;
}
