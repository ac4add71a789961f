using System.Data.Common;
using Akka.Actor;
using Paxos.Actors.Roles;
using Paxos.Actors.State;
using Paxos.Actors.Storage;
using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;

namespace Paxos.Actors.SingleDecree;

/// <summary>Opens the store for the learner, and ends its use if the file fails, has lost rows, or is an older copy.</summary>
internal sealed class StoreGuard(
    NodeContext node, DataDirectory directory, ChosenStore store, KnownValues known, StoreReport report, IActorContext context)
{
    public bool IsOpen { get; private set; }

    private StoreWitness Witness => node.Board.Decisions.Witness;

    /// <summary>Opens the file, and lets the learner compare it with its last mark.</summary>
    public void Open(StoreLearner learner, bool mayCreate, Effects effects)
    {
        directory.MarkStore();
        store.Open(mayCreate);
        IsOpen = true;
        Witness.OnOpened(store.State.Head);
        learner.Start(effects);
        if (!effects.OfType<RowsLost>().Any())
            RefuseOldCopy();
        if (!IsOpen)
            effects.Clear();
    }

    /// <summary>Returns true if the learner may use the store for this message.</summary>
    public bool Admits(object message)
    {
        // A peer's page may arrive before its first heartbeat with a cursor.
        if (message is Delivery { Message: Rows page } && page.State.CursorOf(node.Self) is > 0 and var cursor)
            Witness.HearCursor(page.Source, cursor);
        if (IsOpen)
            RefuseOldCopy();
        return IsOpen;
    }

    /// <summary>Runs a step that uses the store. If the file fails, it stops the learner and returns false.</summary>
    public bool TryRun(Action step)
    {
        try
        {
            step();
        }
        catch (RewriteNeededException)
        {
            // The step has changed nothing, and its sender repeats it.
        }
        catch (Exception e)
        {
            OnFailure(e);
            return false;
        }
        return true;
    }

    public void RunAtStop(Action commit)
    {
        try
        {
            if (IsOpen && node.Board.Refusal is null)
                commit();
        }
        catch (Exception e) when (known.ReportIfFatal(e) || e is IOException or DbException)
        {
            // The votes for these values are still in the journals of the acceptors.
        }
    }

    public void OnSending(Message message)
    {
        if (message is Rows page)
            Witness.OnSending(page.State.Head);
    }

    public void OnRowsLost(RowsLost lost) => Refuse(new LostRecords(Evidence.StoreMark, store.Path, lost.Marked, lost.Head));

    private void RefuseOldCopy()
    {
        if (Witness.Shortfall is var (peer, position, began))
            Refuse(new LostRecords(Evidence.PeerCursor, store.Path, position, began) { Witness = peer.Id, Most = store.State.Head });
    }

    private void Refuse(LostRecords lost)
    {
        IsOpen = false;
        context.Parent.Tell(lost);
    }

    // Nobody knows what a failed commit has left in the file. The next learner syncs the file, and reads it again.
    private void OnFailure(Exception failure)
    {
        IsOpen = false;
        context.Stop(context.Self);
        if (known.ReportIfFatal(failure))
            return;
        var cause = StorageFault.IsDiskFull(failure)
            ? "The disk is full. Free some space."
            : $"{failure.Message} Check the disk, the file's permissions, and that no other program has locked it.";
        report.OnFailed($"The file {store.Path} cannot be used. {cause}");
        context.System.EventStream.Publish(new JournalFailed(store.Path, failure));
    }
}
