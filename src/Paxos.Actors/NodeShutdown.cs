using Akka;
using Akka.Actor;
using Akka.Event;
using Paxos.Actors.Log;
using Paxos.Actors.Roles;
using Paxos.Actors.State;
using Paxos.Remoting;

namespace Paxos.Actors;

/// <summary>In a coordinated shutdown, hands over a member's leaderships, and then lets it save the app's machines.</summary>
internal sealed class NodeShutdown(NodeContext node, IActorRef endpoint, CoordinatedShutdown shutdown, ILoggingAdapter logger)
{
    // The other actors must stop within the same phase.
    private const double SnapshotShare = 0.8;

    public void AddTasks()
    {
        // In this phase, the app has ended its own services, but the node has not left Akka.Cluster yet.
        shutdown.AddTask(CoordinatedShutdown.PhaseBeforeClusterShutdown, "paxos-leaders", HandOverAsync);
        shutdown.AddTask(CoordinatedShutdown.PhaseBeforeActorSystemTerminate, "paxos-snapshots", AllowSnapshots);
    }

    private async Task<Done> HandOverAsync()
    {
        // The other nodes do not accept messages from a node that Akka.Cluster has removed.
        if (shutdown.ShutdownReason is CoordinatedShutdown.ClusterDowningReason)
            return Done.Instance;
        var reads = Task.WhenAll(node.Board.Logs.All.Where(IsFollowed).Select(CatchUpAsync));
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        endpoint.Tell(new HandOver(done));
        await Task.WhenAll(done.Task, reads).WaitAsync(TimerLimits.Clamp(node.Settings.Log.HandOverWithin), node.Settings.Time)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!done.Task.IsCompleted)
        {
            logger.Info("The node is shutting down before it has handed over the leadership of all its groups. "
                + "The other nodes will elect new leaders.");
        }
        return Done.Instance;
    }

    private bool IsFollowed(LogGroup log) =>
        log.AppMachine is not null && log.Client.IsCompletedSuccessfully && log.State.Leader != default && log.State.Leader != node.Self.Id;

    // If all nodes stop together, the followers would otherwise leave the last acknowledged commands to the next release.
    private static Task CatchUpAsync(LogGroup log)
    {
        var question = new Question<bool>(static _ => true);
        log.Client.Result.Tell(new LogRead(question, IsLocal: false), ActorRefs.NoSender);
        return question.Answered;
    }

    // Each learner saves its machine as it stops, so it applies no entry that the snapshot lacks.
    private Task<Done> AllowSnapshots()
    {
        var within = TimerLimits.Clamp(shutdown.Timeout(CoordinatedShutdown.PhaseActorSystemTerminate) * SnapshotShare);
        node.Board.PublishOrderlyStop(() => node.Platform.NowMs + (long)within.TotalMilliseconds);
        return Task.FromResult(Done.Instance);
    }
}
