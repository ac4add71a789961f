using Akka.Actor;
using Akka.Event;
using Paxos.Actors.Platforms;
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

    private const int TicksBetweenPasses = 10;

    // Ranges of the names' records, in order. This pass has yet to read the first list, whose last range has no end. The next pass also
    // reads the second list, because those ranges had open instances.
    private readonly List<(ulong After, ulong Through)> unread = [(0, ulong.MaxValue)];
    private readonly List<(ulong After, ulong Through)> unsettled = [];
    private int pauseTicks;
    private long finalBytes;
    private bool hasBegun;
    private bool isFinal;
    private bool hasEnded;
    private IActorRef? reader;
    private (PageRead Page, TakeInstances Request)? taking;

    private DecisionBoard Board => Node.Board.Decisions;

    private PageWanted NextPage => new(Node.Self.Id, Epoch: 0, Opened: null, unread[0].After);

    public static Props Props(GroupContext group, KnownValues known) => JournaledProps.Create(() => new ImportActor(group, known));

    protected override bool IsPermanent => false;

    // The next tick starts another reader.
    protected override SupervisorStrategy SupervisorStrategy() => Akka.Actor.SupervisorStrategy.StoppingStrategy;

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
            // After the switch, one pass is enough until the final one. A node without a vote may never need that.
            case Tick when isFinal || Board.IsImporting || (!Board.HasStore && --pauseTicks <= 0):
                GoOn();
                break;
            // A page that was read before this moment may lack a vote.
            case FinishImport when !isFinal:
                (isFinal, reader, taking) = (true, null, null);
                Rewind();
                GoOn();
                break;
            case Terminated failed when failed.ActorRef.Equals(reader):
                reader = null;
                break;
            case PageRead page when Sender.Equals(reader):
                reader = null;
                if (isFinal)
                    finalBytes += page.Items.Sum(copy => new ChosenRow(copy.Name, copy.Chosen ?? copy.Accepted!.Value.Value).Bytes);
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
        if (!hasBegun && (isFinal || Board.HasStore || Node.Board.Logs.Membership.Board.Rules >= Configuration.LowestStoreRules))
        {
            hasBegun = true;
            Log.Info("Decisions: this node migrates its decisions from the journal to the store.");
            Context.Parent.Tell(new OldFormatProgress(IsImported: false));
        }
        if (!hasBegun || Board.Known is null || reader is not null)
            return;
        if (taking is not var (page, request))
            reader = Context.Watch(Context.ActorOf(PageReader.Props(group, Context.Parent, NextPage, known)));
        else if (request.Items.Count == 0)
            OnTaken(page);
        else if (HasRoom())
            Context.Parent.Tell(request);
    }

    // The import leaves room for new decisions. After the seal, a small rest may use the reserve, because the vote of this node is needed.
    private bool HasRoom()
    {
        Node.Board.Disk.Measure(Log);
        var hasRoom = !Node.Board.Disk.IsNear || (isFinal && finalBytes <= Node.Board.Disk.RestBytes);
        Node.Board.Disk.SetImportWaits(!hasRoom, Log);
        return hasRoom;
    }

    private void OnTaken(PageRead page)
    {
        if (!isFinal && !page.IsSettled)
            unsettled.Add((unread[0].After, page.Next));
        unread.RemoveAll(range => range.Through <= page.Next);
        unread[0] = unread[0] with { After = Math.Max(unread[0].After, page.Next) };
        taking = null;
        if (!page.IsLast)
        {
            GoOn();
        }
        else if (isFinal)
        {
            hasEnded = true;
            Write(new ImportEnded());
        }
        else
        {
            Board.PublishMostlyImported();
            Node.Board.Disk.SetImportWaits(false, Log);
            pauseTicks = TicksBetweenPasses;
            Rewind();
        }
    }

    private void Rewind()
    {
        unread.InsertRange(0, unsettled);
        unsettled.Clear();
    }

    private void ReportEnd()
    {
        Board.PublishMostlyImported();
        Node.Board.Disk.SetImportWaits(false, Log);
        Context.Parent.Tell(new OldFormatProgress(IsImported: true));
    }
}
