using Akka.Actor;
using Paxos.Actors.Wire;
using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;

namespace Paxos.Actors.SingleDecree;

/// <summary>Group commit for the acceptor. The events that arise during one write share the next record.</summary>
internal sealed class EventBatcher(IActorRef acceptor, Action<AcceptorBatch> write)
{
    private const int MaxRecordBytes = 256 * 1024;

    private readonly List<Event> batch = [];
    private int batchBytes;
    private int writes;

    public static int BytesOf(Event @event) => @event is not InstanceChanged(var name, var change) ? 0 : change switch
    {
        ValueAccepted e => new ChosenRow(name, e.Value).Bytes,
        ValueCopied e => new ChosenRow(name, e.Value).Bytes,
        ValueChosen e => new ChosenRow(name, e.Value).Bytes,
        _ => ChosenRow.BytesOf(name),
    };

    public void Add(Event @event)
    {
        batch.Add(@event);
        if ((batchBytes += BytesOf(@event)) >= MaxRecordBytes)
            Flush();
        // FlushDue arrives behind the requests that are in the mailbox, so their events join this record.
        else if (batch.Count == 1 && writes == 0)
            acceptor.Tell(FlushDue.Instance);
    }

    public void Flush()
    {
        if (batch.Count == 0)
            return;
        write(new AcceptorBatch(new([.. batch])));
        (writes, batchBytes) = (writes + 1, 0);
        batch.Clear();
    }

    /// <summary>Begins the next write if no other one is in progress.</summary>
    public void OnWritten()
    {
        if (--writes == 0)
            Flush();
    }

    public sealed record FlushDue : INoSerializationVerificationNeeded
    {
        public static readonly FlushDue Instance = new();
    }
}
