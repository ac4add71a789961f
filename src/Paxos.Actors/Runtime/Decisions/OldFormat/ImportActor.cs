using Akka.Actor;
using Akka.Event;
using Paxos.Actors.Roles;
using Paxos.Actors.State;
using Paxos.Actors.Wire;
using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.Protocol.SingleDecree;

namespace Paxos.Actors.SingleDecree;

/// <summary>All epochs of the old format are sealed on this node.</summary>
internal sealed record FinishImport : INoSerializationVerificationNeeded
{
    public static readonly FinishImport Instance = new();
}

/// <summary>
/// Imports the decisions of the old format. While the old acceptors serve, it gives their chosen values to the learner. After their last
/// vote, it gives the rest to the new acceptor. It changes no old record, so after a crash it begins again, and skips what the store has.
/// </summary>
internal sealed class ImportActor(GroupContext group, KnownValues known)
    : JournaledActor(group.Node, group.PersistenceId(RoleNames.Import, ""))
{
    private const string NoRoom = $"The migration of the decisions waits, because the disk has reached its reserve. {DiskReserve.WayOut}";

    // The ranges of the names' records that had open instances. The final pass reads them again.
    private readonly Queue<(ulong After, ulong Through)> unsettled = new();
    private ulong position;
    private bool hasBegun;
    private bool isFinal;
    private bool hasEnded;
    private IActorRef? reader;
    private (PageRead Page, TakeInstances Request)? taking;

    private DecisionBoard Board => Node.Board.Decisions;

    public static Props Props(GroupContext group, KnownValues known) => Akka.Actor.Props.Create(() => new ImportActor(group, known));

    protected override void Recover(Event @event) => hasEnded = true;

    protected override void Recovered()
    {
        if (hasEnded)
            ReportEnd();
        else
            Timers.StartPeriodicTimer(Tick.Instance, Tick.Instance, Node.Settings.HeartbeatInterval);
    }

    protected override void Written(Event @event)
    {
        Log.Info("Decisions: the migration has ended on this node.");
        ReportEnd();
    }

    protected override void OnCommand(object message)
    {
        if (hasEnded)
            return;
        switch (message)
        {
            // Without a vote, a node gets no more records of the old format, and may never be asked to finish.
            case Tick when isFinal || Board.IsImporting || !Board.HasStore:
                GoOn();
                break;
            // A page that was read before this moment may lack a vote.
            case FinishImport when !isFinal:
                unsettled.Enqueue((position, ulong.MaxValue));
                (isFinal, position, reader, taking) = (true, unsettled.Peek().After, null, null);
                GoOn();
                break;
            case PageFailed when Sender.Equals(reader):
                reader = null;
                break;
            case PageRead page when Sender.Equals(reader):
                reader = null;
                taking = (page, isFinal
                    ? new TakeInstances(Role.Acceptor, page.Items)
                    : new TakeInstances(Role.Learner, [.. page.Items.Where(copy => copy.Chosen is not null)]));
                GoOn();
                break;
            case TakeInstances taken when taking is var (page, request) && ReferenceEquals(taken, request):
                OnTaken(page);
                break;
        }
    }

    private void GoOn()
    {
        if (!hasBegun && (isFinal || Board.HasStore || Node.Board.Logs.Membership.Board.Rules >= LogRules.DecisionsHaveStore))
        {
            hasBegun = true;
            Log.Info("Decisions: this node migrates its decisions from the journal to the store.");
            Context.Parent.Tell(new OldFormatProgress(IsImported: false));
        }
        if (!hasBegun || Board.Known is null || reader is not null)
            return;
        if (taking is not var (page, request))
            reader = Context.ActorOf(PageReader.Props(group, Context.Parent, new PageWanted(Node.Self.Id, 0, null, position), known));
        else if (request.Items.Count == 0)
            OnTaken(page);
        else if (HasRoom())
            Context.Parent.Tell(request);
    }

    // After the seal, a node that had caught up goes on regardless, because it has little left, and its vote is needed.
    private bool HasRoom()
    {
        Node.Board.Disk.Measure(Log);
        var hasRoom = Node.Board.Disk.RoomBytes is not <= 0 || (isFinal && !Board.IsImporting);
        if (!hasRoom && Board.ImportNotice is null)
            Log.Warning(NoRoom);
        Board.ImportNotice = hasRoom ? null : NoRoom;
        return hasRoom;
    }

    private void OnTaken(PageRead page)
    {
        if (!isFinal && !page.IsSettled)
            unsettled.Enqueue((position, page.Next));
        (position, taking) = (page.Next, null);
        while (isFinal && position >= unsettled.Peek().Through)
        {
            unsettled.Dequeue();
            position = Math.Max(position, unsettled.Peek().After);
        }
        hasEnded = isFinal && page.IsLast;
        if (hasEnded)
            Write(new ImportEnded());
        else if (page.IsLast)
            Board.IsImporting = false;
        else
            GoOn();
    }

    private void ReportEnd()
    {
        (Board.IsImporting, Board.ImportNotice) = (false, null);
        Context.Parent.Tell(new OldFormatProgress(IsImported: true));
    }

    private sealed record Tick : INoSerializationVerificationNeeded
    {
        public static readonly Tick Instance = new();
    }
}
