using System.Diagnostics;
using Akka.Actor;
using Akka.Event;
using Akka.Persistence;
using Paxos.Actors.Monitoring;
using Paxos.Actors.Reports;
using Paxos.Actors.State;
using Paxos.Actors.Storage;
using Paxos.Actors.Wire;
using Paxos.Protocol;

namespace Paxos.Actors.Roles;

/// <summary>
/// An actor with its state in the journal. It stops if a record is missing or damaged, and if a write fails, because nobody knows whether
/// the journal has the event. Its supervisor then starts a new actor, which reads the journal. The actor reports each failure and each
/// success to the <see cref="StorageHealth"/>.
/// </summary>
internal abstract class JournaledActor : UntypedPersistentActor, IWithTimers
{
    // The delay before a test write grows with each failed write, up to this many times the longest back-off.
    private const int MaxTestDelayFactor = 5;

    private readonly RecordSequence records = new();
    private readonly TagList role;
    private readonly RoleJournal journal;

    // The number of the last record that the journal has confirmed.
    private long durable;
    private long writing;
    private bool hasDeletionMetDamage;
    private bool hasGivenUp;

    protected JournaledActor(NodeContext node, string persistenceId)
    {
        Node = node;
        PersistenceId = persistenceId;
        role = RoleOf(node.Meter, persistenceId);
        journal = new RoleJournal(node.Journal, persistenceId, Roles.PersistenceId.Parse(persistenceId) is { SharesJournalOfLogs: true });
        JournalPluginId = journal.Plugin;
        // Roles that need snapshots have their own files.
        SnapshotPluginId = "akka.persistence.no-snapshot-store";
    }

    public override string PersistenceId { get; }

    public ITimerScheduler Timers { get; set; } = null!;

    protected NodeContext Node { get; }

    /// <summary>Names the journal of this actor in messages.</summary>
    protected string JournalName => journal.Name;

    /// <summary>False if the actor only adds events.</summary>
    protected virtual bool ReadsBack => true;

    /// <summary>False if no new actor takes the place of a failed one. Such an actor must not write.</summary>
    protected virtual bool IsPermanent => true;

    private StorageHealth Health => Node.Board.Storage;

    private GroupId? GroupOfLog => Roles.PersistenceId.Parse(PersistenceId) is { IsOfLog: true } id ? new GroupId(id.Group) : null;

    protected abstract void Recover(Event @event);

    protected virtual void Recovered() { }

    /// <summary>Called when an event of <see cref="Write(Event)"/> is durable.</summary>
    protected virtual void Written(Event @event) { }

    protected bool IsWriting => writing > 0;

    /// <summary>The first record that the actor has read, or 0.</summary>
    public ulong FirstRecord => (ulong)records.First;

    /// <summary>Records before this number may be missing.</summary>
    public ulong KeptFrom => records.KeptFrom;

    /// <summary>The number that the next record gets.</summary>
    public ulong NextRecord => (ulong)(durable + writing + 1);

    private Action<Event> OnWritten => field ??= Written;

    public void Write(Event @event) => Write(@event, OnWritten);

    /// <summary>Persists the event with Akka.Persistence. The actor handles further messages during the write.</summary>
    /// <param name="onDurable">Runs in the actor when the journal has confirmed the event, in the order of the writes.</param>
    public void Write(Event @event, Action<Event> onDurable)
    {
        // The actor's state already has the event, so this is a failed write. No later write may take its number.
        if (!hasGivenUp && journal.WhyNoWrites is { } obstacle)
        {
            hasGivenUp = true;
            OnPersistRejected(new IOException(obstacle), @event, durable + ++writing);
        }
        // If the node is refused, it is about to stop its roles.
        if (hasGivenUp || !journal.TryBeginWrite())
            return;
        var since = Node.Meter.Time.GetTimestamp();
        writing++;
        // Even a write that fails may reach the journal, and the next actor then deletes these records.
        if (@event is JournalKept kept)
            journal.KeepFrom(kept.First);
        // The event is encoded first. Otherwise a serializer could reject it after the state has changed.
        PersistAsync(EventFormat.Encode(PersistenceId, @event), _ =>
        {
            Node.Meter.Persisted(since, role);
            journal.OnConfirmed(++durable);
            writing--;
            Health.OnWritten(PersistenceId, Log);
            onDurable(@event);
        });
    }

    /// <summary>Reports a deletion of old records. Stops the node if two deletions meet damage, because no retry cures that.</summary>
    public void OnDeletionEnded(Exception? failure)
    {
        RoleNotices.OnDeletionEnded(Node, PersistenceId, failure, Log);
        var isDamage = StorageFault.IsDamage(failure);
        if (isDamage && hasDeletionMetDamage)
        {
            Context.Parent.Tell(new Damaged(
                $"The journal {JournalName} is damaged: {failure!.Message.TrimEnd('.')}. Two deletions of old records of {PersistenceId} "
                + $"have found this damage. The node may not know what it promised. {StorageFault.WayBack("the journal")}"));
        }
        // An open circuit breaker fails the deletions in between for another reason.
        hasDeletionMetDamage = failure is not null && (hasDeletionMetDamage || isDamage);
    }

    // paxos/{cluster}/{group}/{node}/{incarnation}/{role}, then the name of a decision.
    private static TagList RoleOf(PaxosMeter meter, string persistenceId)
    {
        var parts = persistenceId.Split('/', 7);
        return parts.Length < 6 ? default : meter.Tags(parts[2], Attributes.Role, parts[5]);
    }

    protected sealed override void OnRecover(object message)
    {
        switch (message)
        {
            case StoredEvent stored:
                if (records.Add(LastSequenceNr) is { } gap)
                    throw gap;
                Recover(stored);
                break;
            case RecoveryCompleted when journal.FindLoss(durable = LastSequenceNr) is { } lost:
                Context.Parent.Tell(lost);
                Context.Stop(Self);
                break;
            case RecoveryCompleted when !ReadsBack:
                Resume();
                break;
            case RecoveryCompleted when records.End(LastSequenceNr) is { } damage:
                Fail(damage);
                break;
            case RecoveryCompleted:
                Node.Suspected.Clear(PersistenceId);
                journal.OnRecovered(durable);
                Resume();
                break;
            default:
                throw new DamagedRecordException($"it is a {message.GetType()}, which no role of Paxos writes");
        }
    }

    private void Resume()
    {
        Health.OnRecovered(PersistenceId, Log);
        if (IsPermanent && Health.FailedWritesOf(PersistenceId) is > 0 and var failures)
            TestWriteLater(Node.Settings.BackoffMax * Math.Min(failures, MaxTestDelayFactor));
        Recovered();
    }

    // An idle role writes nothing, so a test write shows whether the journal works again. It comes late, because a failed write restarts
    // the role, and at a random time, because there may be many roles.
    private void TestWriteLater(TimeSpan delay)
    {
        Timers.StartSingleTimer(new TestWrite(), new TestWrite(), Node.Draw(delay, delay * 2));
        Become(message =>
        {
            if (message is not TestWrite)
                OnCommand(message);
            else if (!IsWriting && Health.FailedWritesOf(PersistenceId) > 0)
                Write(new JournalKept(KeptFrom), onDurable: _ => { });
        });
    }

    private void Recover(StoredEvent stored)
    {
        var @event = EventFormat.Decode(PersistenceId, stored);
        if (@event is JournalKept marker)
            records.Keep(marker.First);
        else
            Recover(@event);
    }

    protected sealed override void OnRecoveryFailure(Exception reason, object? message = null) => Fail(reason);

    private void Fail(Exception reason)
    {
        if (StorageFault.IsDamage(reason) && Node.Suspected.IsConfirmed(PersistenceId, records.Missing))
        {
            Context.Parent.Tell(new Damaged(
                $"The journal {JournalName} is damaged at record {LastSequenceNr} of {PersistenceId}: {reason.Message}. It was read twice. "
                + $"Without this record the node does not know what it promised. {StorageFault.WayBack("the journal")}"));
        }
        else
        {
            Log.Warning("{0} could not be read from the journal; it is tried again. {1}", PersistenceId, reason.Message);
            Context.System.EventStream.Publish(new JournalFailed(JournalName, reason));
            if (IsPermanent)
                Health.OnRecoveryFailed(PersistenceId, TroubleOf(reason, "read"), Log);
            else
                Context.System.EventStream.Publish(new WriteTestWanted());
        }
        Context.Stop(Self);
    }

    protected override void OnPersistFailure(Exception cause, object @event, long sequenceNr)
    {
        journal.OnWriteFailed(durable);
        Log.Warning(
            "{0} could not write record {1} to the journal {2}; it restarts and recovers from the journal. {3}",
            PersistenceId, sequenceNr, JournalName, Explain(cause));
        Context.System.EventStream.Publish(new JournalFailed(JournalName, cause));
        Health.OnWriteFailed(PersistenceId, TroubleOf(cause, "written"), Log, GroupOfLog);
    }

    private string TroubleOf(Exception cause, string verb) => StorageFault.IsDiskFull(cause)
        ? $"The disk of the journal {JournalName} is full. This node does not vote until there is space."
        : $"The journal {JournalName} could not be {verb}. This node does not vote until the journal can be {verb} again. "
            + cause.Message.ReplaceLineEndings(" ");

    protected static string Explain(Exception cause) =>
        StorageFault.IsDiskFull(cause) ? "The disk is full. Free some space." : cause.Message;

    // Akka would let the actor go on, with a state that contains the rejected event.
    protected override void OnPersistRejected(Exception cause, object @event, long sequenceNr)
    {
        OnPersistFailure(cause, @event, sequenceNr);
        Context.Stop(Self);
    }

    private sealed record TestWrite : INoSerializationVerificationNeeded;
}
