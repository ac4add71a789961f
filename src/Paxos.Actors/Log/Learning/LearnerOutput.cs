using Akka.Actor;
using Paxos.Actors.State;
using Paxos.Protocol.Log;
using Paxos.Protocol.Membership;

namespace Paxos.Actors.Log;

/// <summary>
/// Passes on what a step of the learner has applied: the results to the node's client, the notifications to the watches, and the progress
/// and the log's time to the board.
/// </summary>
internal sealed class LearnerOutput
{
    // If more slots are applied at once, the learner is catching up, and the times say nothing about latency.
    private const ulong MaxTimed = 100;

    private readonly LogContext log;
    private readonly Learner learner;
    private readonly Replica replica;
    private readonly CheckedReplay replay;
    private readonly LearnerPace pace;
    private readonly IActorRef client;
    private readonly IActorRef watches;
    private readonly LogTimeEstimate time;
    private readonly List<Completed> completed = [];
    private readonly List<Notified> notified = [];

    // False until the watches have got the replica's history, which they do only after the replay has passed its check.
    private bool haveWatchesBegun;

    public LearnerOutput(
        LogContext log, Learner learner, Replica replica, CheckedReplay replay, LearnerPace pace, IActorRef client, IActorRef watches)
    {
        this.replay = replay;
        (this.log, this.learner, this.replica, this.pace, this.client, this.watches) = (log, learner, replica, pace, client, watches);
        time = new LogTimeEstimate(() => log.Group.Node.Now);
        log.Board.PublishTime(time);
    }

    public void Add(Completed result) => completed.Add(result);

    public void Add(Notified notification) => notified.Add(notification);

    /// <summary>Call this after the effects of a step were carried out.</summary>
    /// <param name="isRestored">True if the step has restored a snapshot.</param>
    public void Flush(bool isRestored)
    {
        if (replay.IsPending)
            completed.Clear();
        if (!haveWatchesBegun)
        {
            notified.Clear();
            BeginWatches();
        }
        var applied = learner.AppliedThrough;
        if (applied != log.Board.Applied || completed.Count > 0 || isRestored)
            client.Tell(new AppliedHere(applied, completed.Count > 0 ? completed.ToArray() : [], isRestored));
        if (notified.Count > 0)
            watches.Tell(new Changes(notified.ToArray()));
        pace.OnSent(client, watches);
        for (var next = Math.Max(log.Board.Applied, applied - Math.Min(applied, MaxTimed)) + 1; next <= applied; next++)
            log.Times.Applied(next);
        completed.Clear();
        notified.Clear();
        log.Board.PublishProgress(new(learner.ChosenThrough, applied, replica.Index, replica.TimeMs));
        log.Board.Readiness.OnApplied(applied);
        time.OnApplied(replica.TimeMs, replica.TimeOrigin);
    }

    /// <summary>Lets the watches go on from the history of a replica that has just started or was restored.</summary>
    public void BeginWatches()
    {
        haveWatchesBegun = !replay.IsPending;
        if (!haveWatchesBegun)
            return;
        var (wholeAfter, items) = replica.History;
        watches.Tell(new WatchesBegin(replica.Index, wholeAfter, items));
    }

    /// <summary>Clients of another cluster may have seen some of these numbers, so their watches must begin again.</summary>
    public void On(NumbersSkipped skipped)
    {
        notified.Clear();
        if (haveWatchesBegun)
            watches.Tell(new WatchesBegin(skipped.Index, skipped.Index, []));
    }

    /// <summary>Answers only after <see cref="BeginWatches"/>, which makes the waiting watches ask again.</summary>
    public void On(BeginWatch begin)
    {
        if (!haveWatchesBegun)
            return;
        watches.Tell(new AddWatcher(begin.Watcher, replica.Index, replica.Query(machine => begin.Watcher.Read(machine, replica.Index))));
    }

    public void TellProgress()
    {
        if (haveWatchesBegun)
            watches.Tell(new ProgressHere(replica.Index));
    }

    public void On(Connectivity view) =>
        time.OnConnectivity((replica.InForce?.Configuration ?? log.First).IsQuorumHeard(log.Group.Node.Self.Id, view.Hears));
}
