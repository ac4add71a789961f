using Akka.Actor;
using Akka.Persistence;
using Paxos.Actors.Roles;
using Paxos.Actors.Storage;
using Paxos.Actors.Wire;
using Paxos.Protocol;
using Paxos.Remoting;

namespace Paxos.Actors.SingleDecree;

/// <summary>
/// Keeps the names of the instances that this node's acceptors know. They are read only when the voters change, so they do not delay a
/// start.
/// </summary>
internal sealed class NamesActor(GroupContext group) : JournaledActor(group.Node, group.PersistenceId(RoleNames.Names, ""))
{
    private readonly Queue<IActorRef> waiting = new();

    public override Recovery Recovery => Recovery.None;

    protected override bool IsPermanent => false;

    protected override bool ReadsBack => false;

    protected override void Recover(Event @event) { }

    protected override void OnCommand(object message)
    {
        switch (message)
        {
            case NameInstance name:
                waiting.Enqueue(Sender);
                Write(new InstanceNamed(name.Name));
                break;
            case ReadNames read:
                Context.ActorOf(NamesReader.Props(Node, PersistenceId, read, Sender));
                break;
            case Fatal:
                Context.Parent.Forward(message);
                break;
        }
    }

    protected override void Written(Event @event) => waiting.Dequeue().Tell(Named.Instance);

    public static Props Props(GroupContext group) => JournaledProps.Create(() => new NamesActor(group));
}

/// <summary>Reads one page of the names. If the page cannot be read, there is no answer.</summary>
internal sealed class NamesReader(NodeContext node, string persistenceId, ReadNames read, IActorRef asker) : UntypedActor
{
    private readonly List<(ulong Number, string Name)> names = [];
    private ulong last = read.After;

    protected override void PreStart() => Persistence.Instance.Apply(Context.System).JournalFor(node.Journal.Plugin).Tell(
        new ReplayMessages((long)read.After + 1, long.MaxValue, read.Max, persistenceId, Self));

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case ReplayedMessage replayed:
                Take(replayed.Persistent);
                break;
            case RecoverySuccess success:
                node.Suspected.Clear(persistenceId);
                asker.Tell(new NamesRead(names, IsLast: last >= (ulong)success.HighestSequenceNr));
                Context.Stop(Self);
                break;
            case ReplayMessagesFailure { Cause: var cause } when StorageFault.IsDamage(cause):
                Fail((long)last + 1, cause.Message);
                break;
            case ReplayMessagesFailure:
                Context.Stop(Self);
                break;
        }
    }

    private void Take(IPersistentRepresentation record)
    {
        if (record.Payload is not StoredEvent stored || (ulong)record.SequenceNr != last + 1)
        {
            Fail(record.SequenceNr, $"record {last + 1} is missing before it");
            return;
        }
        try
        {
            if (EventFormat.Decode(persistenceId, stored) is InstanceNamed named)
                names.Add(((ulong)record.SequenceNr, named.Name));
            last = (ulong)record.SequenceNr;
        }
        catch (DamagedRecordException e)
        {
            Fail(record.SequenceNr, e.Message);
        }
    }

    // The first failure is not reported, because the page is asked for again.
    private void Fail(long record, string what)
    {
        if (node.Suspected.IsConfirmed(persistenceId, record))
        {
            Context.Parent.Tell(new Damaged(
                $"The journal {node.Journal.Name} is damaged at record {record} of {persistenceId}: {what}. It was read twice. "
                + $"Without this record the node cannot say what it has decided. {StorageFault.WayBack("the journal")}"));
        }
        Context.Stop(Self);
    }

    public static Props Props(NodeContext node, string persistenceId, ReadNames read, IActorRef asker) =>
        LocalProps.Create(() => new NamesReader(node, persistenceId, read, asker));
}
