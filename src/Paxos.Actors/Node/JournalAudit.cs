using Akka.Actor;
using Akka.Persistence;
using Paxos.Actors.Monitoring;
using Paxos.Actors.Roles;
using Paxos.Actors.Storage;
using Paxos.Remoting;

namespace Paxos.Actors.Node;

/// <summary>The journal has all records that it had confirmed to earlier processes, so the roles may start.</summary>
internal sealed record JournalAudited : INoSerializationVerificationNeeded;

/// <summary>Tells its parent if the journal lacks a record of the <see cref="JournalEnds"/>. It uses only Akka.Persistence's API.</summary>
/// <remarks>
/// It looks for the end of each role at the start, and after the journal has failed to answer. In between, it looks for the newest record
/// of this second and of the one before, because a journal that goes back in time loses its newest records.
/// </remarks>
internal sealed class JournalAudit(NodeContext node, JournalEnds ends) : UntypedActor, IWithTimers
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(15);

    private readonly List<JournalEnd> due = [.. ends.All];
    private JournalEnd? previous;
    private bool isAsking;
    private bool hasStarted;

    // True if this round has the end of every role.
    private bool isWhole = true;

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(NodeContext node, JournalEnds ends) =>
        LocalProps.Create(() => new JournalAudit(node, ends)).WithDispatcher("paxos.journal-dispatcher");

    protected override void PreStart()
    {
        Timers.StartPeriodicTimer(nameof(Tick), new Tick(), Interval);
        AskNext();
    }

    protected override void PostStop() => CleanUp.Try(ends.Sync);

    protected override void OnReceive(object message)
    {
        isAsking &= message is Tick;
        switch (message)
        {
            case var _ when node.Board.State is NodeState.Refused or NodeState.Failed:
                Context.Stop(Self);
                break;
            case Tick:
                OnTick();
                break;
            case Probed { IsThere: null }:
                Context.Parent.Tell(new WriteTestWanted());
                AskForAllLater();
                break;
            case Probed { IsThere: true }:
                due.RemoveAt(0);
                AskNext();
                break;
            case Probed:
                // The file must keep this end, so that the next start finds the loss too.
                ends.Dispose();
                Context.Parent.Tell(LostRecords.Of(node.Journal.Name, due[0]));
                Context.Stop(Self);
                break;
        }
    }

    private void OnTick()
    {
        CleanUp.Try(ends.Sync);
        if (isAsking)
        {
            AskForAllLater();
            return;
        }
        if (due.Count == 0 && ends.Last is { } last)
        {
            due.AddRange(previous is null || previous == last ? [last] : [previous, last]);
            (previous, isWhole) = (last, false);
        }
        AskNext();
    }

    // A failover may be under way. After it, new records would hide the ends that the roles have now.
    private void AskForAllLater()
    {
        if (!isWhole)
            due.AddRange([.. ends.All.Except(due)]);
        isWhole = true;
    }

    private void AskNext()
    {
        isAsking = due.Count > 0;
        if (due is [var end, ..])
            Context.ActorOf(LocalProps.Create(() => new Probe(node, ends, end)));
        else if (!hasStarted)
            Context.Parent.Tell(new JournalAudited());
        hasStarted |= !isAsking;
    }

    private sealed record Tick : INoSerializationVerificationNeeded;

    /// <param name="IsThere">Null: the journal has not answered.</param>
    private sealed record Probed(bool? IsThere) : INoSerializationVerificationNeeded;

    /// <summary>Looks for one record. Each question has an actor of its own, so that no late answer is taken for a current one.</summary>
    private sealed class Probe(NodeContext node, JournalEnds ends, JournalEnd end) : UntypedActor
    {
        private bool isReading;
        private bool hasRead;

        private IActorRef Journal => Persistence.Instance.Apply(Context.System).JournalFor(node.Journal.Plugin);

        protected override void PreStart()
        {
            SetReceiveTimeout(Patience);
            Journal.Tell(new ReplayMessages(1, toSequenceNr: 0, max: 0, end.PersistenceId, Self));
        }

        protected override void OnReceive(object message)
        {
            switch (message)
            {
                // Later records prove nothing, because the role may have written them after a failover.
                case RecoverySuccess success when !isReading && success.HighestSequenceNr > end.Number && ends.IsKept(end):
                    isReading = true;
                    Journal.Tell(new ReplayMessages(end.Number, end.Number, max: 1, end.PersistenceId, Self));
                    return;
                case ReplayedMessage:
                    hasRead = true;
                    return;
                case RecoverySuccess success:
                    Context.Parent.Tell(new Probed(isReading ? hasRead || !ends.IsKept(end) : success.HighestSequenceNr >= end.Number));
                    break;
                default:
                    Context.Parent.Tell(new Probed(IsThere: null));
                    break;
            }
            Context.Stop(Self);
        }
    }
}
