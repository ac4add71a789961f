using Akka.Actor;
using Akka.Event;
using Paxos.Actors.Platforms;
using Paxos.Actors.Roles;
using Paxos.Actors.SingleDecree;
using Paxos.Actors.State;
using Paxos.Actors.Storage;
using Paxos.Actors.Wire;
using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;

namespace Paxos.Actors.Migrations;

/// <summary>
/// Imports the decisions of the old format, in which each name had an acceptor with a journal of its own. It gives the chosen values to the
/// learner and the accepted ones to the acceptor, page by page.
/// </summary>
/// <remarks>
/// <para>
/// Invariant: <see cref="Imported"/> leaves only when every old value is durable in one of these roles. Until then, the
/// <see cref="VoteGate"/> lets the node send no vote and no page.
/// </para>
/// <para>
/// The old records never change. So after a failure the import begins again, and skips what the store has. It imports no promises, because
/// the list of names may lack them. The new epoch of <see cref="StoreSwitchActor"/> makes them void.
/// </para>
/// </remarks>
internal sealed class ImportActor(GroupContext group) : JournaledActor(group.Node, group.PersistenceId(RoleNames.Import))
{
    // A journal on another machine needs several reads at a time.
    private const int MaxReaders = 16;

    // The names of the current page pass through these four in order. The empty name stands for the list of names.
    private readonly Queue<string> unread = new();
    private readonly Dictionary<IActorRef, string> readers = [];
    private readonly List<InstanceCopy> found = [];
    private readonly List<TakeInstances> untaken = [];
    private long lastName = 1;
    private long? laterNames;
    private bool isImported;

    private DecisionBoard Board => Node.Board.Decisions;

    // Release 0.4.0 takes the record of the end to mean that the node has left the epochs without a store. After a rollback it would
    // otherwise add old records, which no later import would read.
    private bool HasLeftOldEpochs => group.Configuration is { HasStore: true } current
        && (Board.OpenEpoch >= current.VoterEpoch || (Board.OpenEpoch == 0 && current.IndexOfVoter(Node.Self.Id) < 0));

    /// <summary>Returns null if the node has had a store from its first epoch on.</summary>
    public static Props? PropsIfNeeded(GroupContext group) =>
        group.Configuration.HasStore ? null : JournaledProps.Create(() => new ImportActor(group));

    // A child that fails stops this actor, which its supervisor starts again after a delay.
    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(_ => Directive.Escalate, loggingEnabled: false);

    protected override void Recover(Event @event) => isImported = true;

    protected override void Recovered()
    {
        if (isImported)
        {
            Context.Parent.Tell(new Imported());
            return;
        }
        Log.Info("Decisions: this node migrates its decisions from the journal to the store.");
        Context.ActorOf(StoreSwitchActor.Props(Node, Context.Parent), "switch");
        Timers.StartPeriodicTimer(Tick.Instance, Tick.Instance, Node.Settings.HeartbeatInterval);
    }

    protected override void OnCommand(object message)
    {
        switch (message)
        {
            case Tick when isImported && HasLeftOldEpochs:
                Timers.Cancel(Tick.Instance);
                Write(new ImportEnded());
                break;
            // A role does not answer if it is down or has no room.
            case Tick:
                untaken.ForEach(Context.Parent.Tell);
                break;
            case OldRecords records when readers.Remove(Sender, out var name):
                OnRead(name, records);
                break;
            case TakeInstances taken:
                untaken.RemoveAll(request => ReferenceEquals(request, taken));
                break;
            case Fatal:
                Context.Parent.Forward(message);
                break;
        }
        if (!isImported && Board.Known is not null)
            Continue();
    }

    private void OnRead(string name, OldRecords records)
    {
        if (name is "")
        {
            (lastName, laterNames) = (records.Last, records.Later);
            // Pages overlap by one name, and a name may be in the list more than once. It does no harm to import it again.
            foreach (var named in records.Events.OfType<InstanceNamed>().Distinct().Where(named => !Board.Known!.IsMarked(named.Name)))
                unread.Enqueue(named.Name);
            return;
        }
        var acceptor = new Acceptor();
        foreach (var @event in records.Events)
            acceptor.Recover(@event);
        if (acceptor.Copy(name) is { } copy)
            found.Add(copy);
    }

    private void Continue()
    {
        while (readers.Count < MaxReaders && unread.TryDequeue(out var name))
            Read(name, OldIds.WithName(group.PersistenceId(RoleNames.Acceptor), name), first: 1, long.MaxValue);
        if (readers.Count > 0)
            return;
        foreach (var copies in found.GroupBy(copy => copy.Chosen is null ? Role.Acceptor : Role.Learner))
        {
            untaken.Add(new TakeInstances(copies.Key, [.. copies], laterNames ?? 0));
            Context.Parent.Tell(untaken[^1]);
        }
        found.Clear();
        if (untaken.Count > 0)
            return;
        if (laterNames == 0)
            End();
        else
            Read("", group.PersistenceId(OldIds.NamesRole), lastName, Node.Settings.PageNames + 1L);
    }

    private void Read(string name, string persistenceId, long first, long max) =>
        readers.Add(Context.ActorOf(OldRecordReader.Props(Node, persistenceId, first, max)), name);

    private void End()
    {
        isImported = true;
        Log.Info("Decisions: the migration has ended on this node.");
        Context.Parent.Tell(new Imported());
    }
}
