using System.Diagnostics;
using Akka.Event;
using Paxos.Actors.Monitoring;
using Paxos.Actors.Reports;
using Paxos.Actors.Roles;
using Paxos.Actors.Storage;
using Paxos.Actors.Wire;
using Paxos.Protocol;
using Paxos.Protocol.Log;

namespace Paxos.Actors.Log;

/// <summary>
/// What an actor that stores a log does besides the protocol. It counts the memory of the entries, deletes trimmed records, traces the
/// writes, and begins the log after a backup.
/// </summary>
internal sealed class StoringDuties(LogContext log, IJournaledRole role, JournaledActor actor, ILoggingAdapter logger)
{
    private readonly JournalTrimming trimming = new(log.Protocol, actor);
    private readonly EntryIntake intake = log.Intake;
    private readonly AcceptSpans spans = new();

    // The span of the proposal in the current step.
    private Activity? span;

    public void OnRecovered(Event @event)
    {
        intake.OnRecovered(@event);
        trimming.Add((ulong)actor.LastSequenceNr, @event);
        NoteEntry(@event);
    }

    /// <summary>Call this before the role starts.</summary>
    public void Start(Effects effects)
    {
        trimming.Start();
        if (actor.LastSequenceNr == 0)
            ContinueFromBackup(effects);
    }

    /// <summary>Call this for each message that leaves the mailbox, even if the role does not get it.</summary>
    public void OnArrived(Delivery delivery) => intake.OnDelivered(delivery);

    /// <summary>Begins a span if the message is a traced proposal.</summary>
    public void BeforeStep(Delivery delivery)
    {
        if (delivery.TraceParent is { } traceParent && log.Protocol.ProposalIn(delivery.Message) is var (slot, _))
            span = Spans.Begin(Spans.Accept, traceParent, log.Group.Node.Settings, log.Group.Group)?.SetTag(Attributes.Slot, (long)slot);
    }

    /// <summary>Call this when the writes of a step have begun.</summary>
    public void AfterEffects()
    {
        if (span is not null)
            spans.Add(span);
        span = null;
    }

    public void Write(Event @event)
    {
        spans.Write();
        intake.OnWriting(@event);
        actor.Write(@event);
    }

    public void OnWritten(Event @event)
    {
        if (@event is JournalKept kept)
        {
            trimming.Keep(kept.First);
            return;
        }
        spans.Written();
        intake.OnWritten(@event);
        trimming.Add((ulong)actor.LastSequenceNr, @event);
        NoteEntry(@event);
        if (log.Protocol.TrimmedThrough(@event) is { } through)
            OnTrimmed(through);
    }

    /// <inheritdoc cref="JournalTrimming.OnDeletionEnded"/>
    public void OnDeletionEnded(object answer) => trimming.OnDeletionEnded(answer);

    public void Stop()
    {
        spans.Stop();
        log.Memory.Clear();
    }

    private void NoteEntry(Event @event)
    {
        if (!log.Board.HasEntries && log.Protocol.HasEntry(@event))
            log.Board.PublishHasEntries();
    }

    private void OnTrimmed(ulong through)
    {
        logger.Debug("Group {0}: the log up to slot {1} is in a snapshot and is deleted.", log.Group.Group, through);
        log.Board.Reported.Trimmed = through;
        if (trimming.ToKeepFrom is { } first)
            actor.Write(new JournalKept(first));
    }

    // Otherwise the log would begin with slot 1, although the learner has a state of later slots.
    private void ContinueFromBackup(Effects effects)
    {
        if (log.Snapshots.Restored is not (> 0 and var slot))
            return;
        foreach (var begin in log.Protocol.Begin(slot, SnapshotFiles.BallotOfBackup, log.First, entries: []))
        {
            role.Recover(begin);
            effects.Persist(begin);
        }
    }
}
