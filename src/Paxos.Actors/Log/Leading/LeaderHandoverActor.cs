using Akka.Actor;
using Akka.Event;
using Paxos.Actors.Platforms;
using Paxos.Actors.Roles;
using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.Protocol.Membership;
using Paxos.Remoting;

namespace Paxos.Actors.Log;

/// <summary>The node is about to end. <c>Done</c> completes when other nodes lead its groups, or if no other node can lead them.</summary>
internal sealed record HandOver(TaskCompletionSource Done) : INoSerializationVerificationNeeded;

/// <summary>Hands over the groups that this node leads, and then ends. See <see cref="LeaderHandover"/>.</summary>
internal sealed class LeaderHandoverActor : UntypedActor, IWithTimers
{
    /// <summary>The name of the actor below the endpoint.</summary>
    public const string Name = "handover";

    // So a handover is repeated after 300 ms (LeaderHandover.RepeatAfterCalls), well within paxos.election.hand-over-within.
    private static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(20);

    private readonly ILoggingAdapter logger = Context.GetLogger();
    private readonly IReadOnlyDictionary<GroupId, OpenLog> logs;
    private readonly TaskCompletionSource done;
    private readonly LeaderHandover handover;
    private Connectivity view;

    public LeaderHandoverActor(NodeId self, IReadOnlyDictionary<GroupId, OpenLog> logs, Connectivity view, TaskCompletionSource done)
    {
        this.logs = logs;
        this.view = view;
        this.done = done;
        handover = new LeaderHandover(self);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart() => OnTick();

    protected override void PostStop() => done.TrySetResult();

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case ConnectivityChanged changed:
                view = changed.View;
                break;
            case Tick:
                OnTick();
                break;
        }
    }

    private void OnTick()
    {
        foreach (var (group, to) in handover.Next(view, [.. logs.Values.Select(log => log.Lead)]))
        {
            logger.Info("Group {0}: handed to {1}, because this node is shutting down.", group, to);
            logs[group].HandTo(to);
        }
        if (handover.IsDone)
            Context.Stop(Self);
        else
            Timers.StartSingleTimer(Tick.Instance, Tick.Instance, TickInterval);
    }

    public static Props Props(NodeId self, IReadOnlyDictionary<GroupId, OpenLog> logs, Connectivity view, TaskCompletionSource done) =>
        LocalProps.Create(() => new LeaderHandoverActor(self, logs, view, done));
}
