using Akka.Actor;
using Akka.Persistence;
using Paxos.Actors.Roles;
using Paxos.Actors.Storage;
using Paxos.Actors.Wire;
using Paxos.Protocol.SingleDecree;
using Paxos.Remoting;

namespace Paxos.Actors.SingleDecree;

/// <summary>
/// Reads instances from the journal for its parent, one after the other. Starting their acceptors would cost more, and would push the
/// instances that are in use out of memory. If anything is wrong, the acceptor is asked, because it reports the damage.
/// </summary>
internal sealed class StoredInstanceReader(GroupContext group) : UntypedActor
{
    private readonly Queue<string> names = new();
    private Reading? reading;

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case NotLoaded instance:
                names.Enqueue(instance.Name);
                break;
            case ReplayedMessage replayed:
                reading!.Take(replayed.Persistent);
                break;
            case RecoverySuccess success when reading!.IsWhole(success.HighestSequenceNr) && !group.Node.Journal.HasLost(reading.Id, success.HighestSequenceNr):
                End(new InstanceRead(reading.Name, reading.Acceptor.Copy(reading.Name)));
                break;
            case RecoverySuccess or ReplayMessagesFailure:
                End(new ReadInstance(reading!.Name, MustLoad: true));
                break;
        }
        if (reading is not null || !names.TryDequeue(out var next))
            return;
        reading = new Reading(next, group.PersistenceId(RoleNames.Acceptor, next));
        Persistence.Instance.Apply(Context.System).JournalFor(group.Node.Journal.Plugin)
            .Tell(new ReplayMessages(1, long.MaxValue, long.MaxValue, reading.Id, Self));
    }

    private void End(object outcome)
    {
        Context.Parent.Tell(outcome);
        reading = null;
    }

    private sealed class Reading(string name, string id)
    {
        private readonly RecordSequence records = new();
        private bool isDamaged;

        public string Name => name;

        public string Id => id;

        public Acceptor Acceptor { get; } = new();

        public void Take(IPersistentRepresentation record)
        {
            try
            {
                if (records.Add(record.SequenceNr) is null && record.Payload is StoredEvent stored)
                    Acceptor.Recover(EventFormat.Decode(id, stored));
                else
                    isDamaged = true;
            }
            catch (DamagedRecordException)
            {
                isDamaged = true;
            }
        }

        public bool IsWhole(long highest) => !isDamaged && records.End(highest) is null;
    }

    public static Props Props(GroupContext group) => LocalProps.Create(() => new StoredInstanceReader(group));
}
