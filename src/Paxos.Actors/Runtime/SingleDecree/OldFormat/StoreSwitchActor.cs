using Akka.Actor;
using Paxos.Actors.Members;
using Paxos.Actors.Platforms;
using Paxos.Actors.Roles;
using Paxos.Protocol;
using Paxos.Remoting;

namespace Paxos.Actors.SingleDecree;

/// <summary>On the leader, asks for the first epoch with a store when all voters that are up have imported their decisions.</summary>
internal sealed class StoreSwitchActor(NodeContext node) : UntypedActor, IWithTimers
{
    private Task? change;

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(NodeContext node) => LocalProps.Create(() => new StoreSwitchActor(node));

    protected override void PreStart() => Timers.StartPeriodicTimer(Tick.Instance, Tick.Instance, node.Settings.HeartbeatInterval);

    protected override void OnReceive(object message)
    {
        var log = node.Board.Logs.Membership.State;
        if (change is { IsCompleted: false } || log.Leader != node.Self.Id || log.InForce is not { } now || !IsDue(now.Configuration))
            return;
        // A change that has failed is only repeated.
        _ = change?.Exception;
        var call = new ChangeCall(new MemberChange.UseStore(), new(TaskCreationOptions.RunContinuationsAsynchronously));
        change = call.Done.Task;
        Context.Parent.Tell(call);
    }

    private bool IsDue(Configuration current) =>
        !current.HasStore
        && !node.Board.Decisions.Lacks(current, node.Self.Id)
        && current.IsQuorumHeard(node.Self.Id, node.Board.Hearing.Hears)
        && !current.Voters.Any(voter => node.Board.Hearing.LacksDecisions(voter.Id));
}
