using Akka.Actor;
using Paxos.Actors.Roles;
using Paxos.Actors.State;
using Paxos.Actors.Wire;
using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;

namespace Paxos.Actors.SingleDecree;

/// <summary>
/// Hosts the acceptor of all decisions. Its journal has the promises and the accepted values of the names that are not in the store yet.
/// The events that arise during one write share the next record.
/// </summary>
internal sealed class AcceptorActor(GroupContext group, KnownValues known)
    : CompactingRoleActor(group.Node, group.PersistenceId(RoleNames.Acceptor, "")), IHost
{
    private const int MaxRecordBytes = 256 * 1024;

    // These two bound the journal, and so the time of a restart.
    private const int CheckpointAfterBytes = 4 * 1024 * 1024;
    private const int CheckpointAfterRecords = 4096;

    // An instance is idle after this many sweeps.
    private const int IdleSweeps = 4;

    private readonly OpenInstances instances = new(known, PromiseBlocks.Default);
    private readonly List<Event> batch = [];
    private int batchBytes;
    private int writes;
    private long keptBytes;
    private bool isCheckpointing;
    private bool isCrowded;

    // If the learner cannot keep up or has no room, this node is like a slow one for new names. Its open instances still close.
    private bool MayOpen => instances.ChosenBytes < Node.Settings.Buffers.DecisionsOpen && !Node.Board.Decisions.Store.IsFull;

    public static Props Props(GroupContext group, KnownValues known) => JournaledProps.Create(() => new AcceptorActor(group, known));

    protected override void Recover(Event @event)
    {
        foreach (var each in ((AcceptorBatch)@event).Events.AsSpan())
        {
            instances.Recover(each);
            keptBytes += BytesOf(each);
        }
    }

    protected override void Recovered()
    {
        Timers.StartPeriodicTimer(Due.Sweep, Due.Sweep, Node.Settings.IdleAfter / IdleSweeps);
        instances.HandOver(Effects);
        Finish();
    }

    protected override void On(object message)
    {
        switch (message)
        {
            case Delivery { Message: ListNames list } delivery:
                List(delivery.From, list);
                break;
            case Delivery { Message: Prepare or Accept } delivery when !MayOpen && !instances.IsOpen(delivery.Name):
                if (known.TryAnswer(delivery.Name) is { } answer)
                    group.Send(delivery.From, delivery.Name, answer);
                break;
            case Delivery delivery:
                instances.On(delivery.From, delivery.Name, delivery.Message, Effects);
                CarryOut(new InstanceHost(this, group, delivery.Name));
                break;
            case Relayed { Told: RowsMarked marked }:
                instances.OnMarked(marked);
                break;
            case Relayed { Told: PageWanted page }:
                instances.Read(page, Node.Settings.PageNames, Node.Settings.DecisionPageBytes, Effects);
                break;
            case Relayed { Told: CopiesArrived page }:
                instances.Take(page, Effects);
                break;
            // The node does not vote before the import has ended, so no copy is too late.
            case TakeInstances take:
                instances.Take(take.Items, epoch: uint.MaxValue, Effects);
                Effects.Tell(new Answered(Sender, take));
                break;
            case RenewRecords when !isCheckpointing:
                Checkpoint();
                break;
            case Due due when due == Due.Flush:
                Flush();
                break;
            case Due due:
                isCrowded &= due != Due.EarlySweep;
                instances.Sweep(due == Due.Sweep ? IdleSweeps : 1, Effects);
                break;
        }
        Finish();
    }

    protected override void Noted(Event @event)
    {
        base.Noted(@event);
        if (@event is not AcceptorBatch)
            return;
        if (--writes == 0)
            Flush();
        var isLong = keptBytes >= Math.Min(CheckpointAfterBytes, Node.Settings.Buffers.DecisionsLoaded)
            || KeptRecords >= CheckpointAfterRecords;
        // A checkpoint is never larger than half of what it replaces.
        if (isLong && !isCheckpointing && keptBytes > 4 * instances.Bytes)
            Checkpoint();
    }

    private void List(NodeId asker, ListNames list)
    {
        // The open names come first, because an instance is dropped only after the store has it. The ranges come last, because a row is
        // deleted only after the store has its range.
        var open = instances.NamesWithValues.Where(list.Range.Contains).ToList();
        var names = list.Range.Merge(open, list.OnlyOpen ? [] : known.StoredNames(list.Range));
        var retired = known.State.Retired;
        if (list.IgnoresRanges && !retired.IsEmpty)
            return;
        var part = list.OnlyOpen ? default
            : list.RangesAfter is { } after ? retired.After(after, RetiredRanges.PartBytes)
            : new RangePart(retired, Through: 0, HasMore: false);
        var answer = new NamesListed(list.Id, Names: default, part.Ranges);
        Effects.Send(asker, part.HasMore ? answer with { MoreRangesAfter = part.Through } : answer with { Names = new([.. names]) });
    }

    private void Checkpoint()
    {
        (isCheckpointing, keptBytes) = (true, 0);
        instances.Checkpoint(Effects);
        Effects.Tell(new Checkpointed(NextRecord));
        CarryOut(this);
    }

    private void Finish()
    {
        CarryOut(this);
        Node.Board.Decisions.PublishOpenBytes(instances.Bytes);
        if (isCrowded || (instances.Count <= Node.Settings.MaxLoaded && instances.Bytes <= Node.Settings.Buffers.DecisionsLoaded))
            return;
        isCrowded = true;
        Timers.StartSingleTimer(Due.EarlySweep, Due.EarlySweep, Node.Settings.Retry.Max);
    }

    private void Flush()
    {
        if (batch.Count == 0)
            return;
        Write(new AcceptorBatch(new([.. batch])));
        (writes, keptBytes, batchBytes) = (writes + 1, keptBytes + batchBytes, 0);
        batch.Clear();
    }

    private static int BytesOf(Event @event) => @event is not InstanceChanged(var name, var change) ? 0 : change switch
    {
        ValueAccepted e => new ChosenRow(name, e.Value).Bytes,
        ValueCopied e => new ChosenRow(name, e.Value).Bytes,
        ValueChosen e => new ChosenRow(name, e.Value).Bytes,
        _ => ChosenRow.BytesOf(name),
    };

    void IHost.Persist(Event @event)
    {
        batch.Add(@event);
        if ((batchBytes += BytesOf(@event)) >= MaxRecordBytes)
            Flush();
        // It arrives behind the messages that are in the mailbox, so their events join this record.
        else if (batch.Count == 1 && writes == 0)
            Self.Tell(Due.Flush);
    }

    void IHost.Send(NodeId to, Message message)
    {
        if (to == Node.Self.Id)
            Context.Parent.Tell(new Delivery(to, "", message));
        else
            group.Send(to, "", message);
    }

    void IHost.Tell(Effect.Told told)
    {
        switch (told)
        {
            case HandedOver handed:
                known.Offer(handed.Row);
                break;
            case Checkpointed checkpoint:
                isCheckpointing = false;
                KeepFrom(checkpoint.FirstRecord);
                break;
            case Answered answered:
                answered.To.Tell(answered.Answer);
                break;
            default:
                Context.Parent.Tell(new Relayed(told));
                break;
        }
    }

    private sealed record Checkpointed(ulong FirstRecord) : Effect.Told;

    private sealed class Due : INoSerializationVerificationNeeded
    {
        public static readonly Due Flush = new(), Sweep = new(), EarlySweep = new();
    }

    /// <summary>Puts the name of an instance on its replies, which may wait for a write.</summary>
    private sealed class InstanceHost(IHost acceptor, GroupContext group, string name) : IHost
    {
        public void Persist(Event @event) => acceptor.Persist(@event);

        public void Send(NodeId to, Message message) => group.Send(to, name, message);

        public void Tell(Effect.Told told) => acceptor.Tell(told);
    }
}
