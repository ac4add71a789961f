using Akka.Actor;
using Akka.Event;
using Paxos.Actors.Members;
using Paxos.Actors.Platforms;
using Paxos.Actors.Roles;
using Paxos.Actors.State;
using Paxos.Protocol;
using Paxos.Remoting;

namespace Paxos.Actors.Migrations;

/// <summary>On the leader, asks for the first epoch with a store until the log has it. Nobody votes on decisions before that.</summary>
/// <remarks>Like every change of the members, this one waits until a quorum has opened the current epoch, which needs its import.</remarks>
/// <param name="supervisor">Passes a <see cref="ChangeCall"/> on.</param>
internal sealed class StoreSwitchActor(NodeContext node, IActorRef supervisor) : UntypedActor, IWithTimers
{
    private readonly ILoggingAdapter log = Context.GetLogger();
    private Task? change;
    private string? obstacle;

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(NodeContext node, IActorRef supervisor) => LocalProps.Create(() => new StoreSwitchActor(node, supervisor));

    protected override void PreStart() => Timers.StartPeriodicTimer(Tick.Instance, Tick.Instance, node.Settings.HeartbeatInterval);

    protected override void OnReceive(object message)
    {
        var members = node.Board.Logs.Membership.State;
        var failure = change?.Exception?.GetBaseException().Message;
        if (members.InForce is { Configuration.HasStore: true })
        {
            Context.Stop(Self);
        }
        else if (members.Leader == node.Self.Id && change?.IsCompleted != false)
        {
            if (failure is not null && failure != obstacle)
                log.Info("Decisions: the new epoch cannot begin yet, and this node keeps trying. {0}", obstacle = failure);
            var call = new ChangeCall(new UseStore(), new(TaskCreationOptions.RunContinuationsAsynchronously));
            change = call.Done.Task;
            supervisor.Tell(call);
        }
    }

    private sealed record UseStore() : MemberChange(default(NodeId))
    {
        protected override Configuration Change(Configuration current, StatusBoard board) =>
            current.HasStore ? throw new ArgumentException("The decisions are in the store already.") : current.UseStore();
    }
}
