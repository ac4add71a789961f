using Akka.Actor;
using Akka.Persistence;
using Paxos.Actors.Roles;
using Paxos.Actors.Storage;
using Paxos.Actors.Wire;
using Paxos.Protocol;
using Paxos.Remoting;

namespace Paxos.Actors.Migrations;

/// <param name="Last">The number of the last record that was read.</param>
/// <param name="Later">The number of later records of this persistence id.</param>
internal sealed record OldRecords(IReadOnlyList<Event> Events, long Last, long Later) : INoSerializationVerificationNeeded;

/// <summary>
/// Reads records of the old format for its parent, and stops. It reads through Akka.Persistence, because any plugin may hold them.
/// </summary>
/// <remarks>It answers only if no record is missing or damaged. Otherwise it throws, or stops the node if no retry can help.</remarks>
/// <param name="first">1, or the number of a record that exists. Beyond the end, some plugins report no highest number.</param>
internal sealed class OldRecordReader(NodeContext node, string persistenceId, long first, long max) : UntypedActor
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private readonly RoleJournal journal = new(node.Journal, persistenceId, isOfLog: false);
    private readonly RecordSequence records = new();
    private readonly List<Event> events = [];

    // An intact earlier part of the same journal must not clear the suspicion.
    private string Part => $"{persistenceId} from {first}";

    public static Props Props(NodeContext node, string persistenceId, long first, long max) =>
        LocalProps.Create(() => new OldRecordReader(node, persistenceId, first, max));

    protected override void PreStart()
    {
        records.Keep((ulong)first);
        SetReceiveTimeout(Patience);
        var replay = new ReplayMessages(first, long.MaxValue, max, persistenceId, Self);
        Persistence.Instance.Apply(Context.System).JournalFor(journal.Plugin).Tell(replay);
    }

    protected override void OnReceive(object message)
    {
        try
        {
            Handle(message);
        }
        catch (Exception e) when (StorageFault.IsDamage(e) && node.Suspected.IsConfirmed(Part, records.Missing))
        {
            End(new Damaged(
                $"The journal {journal.Name} is damaged after record {records.Last} of {persistenceId}: {e.Message}. It was read twice. "
                + $"Without this record the node does not know what it accepted. {StorageFault.WayBack("the journal")}"));
        }
    }

    private void Handle(object message)
    {
        switch (message)
        {
            case ReplayedMessage replayed:
                Take(replayed.Persistent);
                break;
            case RecoverySuccess success:
                End(journal.FindLoss(success.HighestSequenceNr) ?? (object)Check(success.HighestSequenceNr));
                break;
            case ReplayMessagesFailure failure:
                throw failure.Cause;
            case ReceiveTimeout:
                throw new TimeoutException($"The journal {journal.Name} does not answer a read of {persistenceId}.");
        }
    }

    private void Take(IPersistentRepresentation record)
    {
        if (records.Add(record.SequenceNr) is { } gap)
            throw gap;
        if (record.Payload is not StoredEvent stored)
            throw new DamagedRecordException($"it is a {record.Payload.GetType()}, which no role of Paxos writes");
        events.Add(EventFormat.Decode(persistenceId, stored));
        if (events[^1] is JournalKept marker)
            records.Keep(marker.First);
    }

    private OldRecords Check(long highest)
    {
        if (records.End(events.Count < max ? highest : records.Last) is { } damage)
            throw damage;
        node.Suspected.Clear(Part);
        return new OldRecords(events, records.Last, Math.Max(0, highest - records.Last));
    }

    private void End(object outcome)
    {
        Context.Parent.Tell(outcome);
        Context.Stop(Self);
    }
}
