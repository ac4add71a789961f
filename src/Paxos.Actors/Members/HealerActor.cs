using Akka.Actor;
using Akka.Event;
using Paxos.Actors.Log;
using Paxos.Actors.Monitoring;
using Paxos.Actors.Platforms;
using Paxos.Actors.Roles;
using Paxos.Actors.Settings;
using Paxos.Protocol;
using Paxos.Protocol.Healing;
using Paxos.Protocol.Membership;
using Paxos.Remoting;

namespace Paxos.Actors.Members;

/// <summary>A node asks self-healing to make it a member.</summary>
internal sealed record ApplicantHeard(Member From, Hello Hello, string Address) : INoSerializationVerificationNeeded;

/// <summary>Runs the <see cref="Healer"/>. It passes each step to the <see cref="MembersActor"/>, and logs and publishes what happens.</summary>
internal sealed class HealerActor(NodeContext node, HealingPolicy policy, IActorRef members) : RestartingActor, IWithTimers
{
    private const int MaxChanges = 10;

    private readonly ILoggingAdapter log = Context.GetLogger();
    private readonly Healer healer = new(node.Self, policy, learner => WhyUnfit(node, learner))
    {
        IsFull = member => !node.Board.Disk.HasRoom(member.Id),
    };

    private IReadOnlyList<HealingChange> changes = [];
    private uint epoch;

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart()
    {
        node.Board.Reported.Healing = new HealingStatus(policy.Voters, IsPaused: false, ["This node has just started."], changes);
        Timers.StartPeriodicTimer(Tick.Instance, Tick.Instance, node.Settings.HeartbeatInterval);
    }

    protected override Type? KindOfFact(object message) => message is ConfigurationApplied ? typeof(ConfigurationApplied) : null;

    protected override void Handle(object message)
    {
        switch (message)
        {
            case ApplicantHeard heard:
                healer.OnHello(heard.From, heard.Hello, heard.Address);
                break;
            // A learner that restarts reports old configurations again.
            case ConfigurationApplied applied when applied.Configuration.Epoch > epoch:
                OnApplied(applied);
                break;
            case Ended ended:
                healer.OnEnded(ended.Failure);
                break;
            case Tick when node.Board.State == NodeState.Running:
                OnTick();
                break;
        }
    }

    private void OnApplied(ConfigurationApplied applied)
    {
        changes = [.. applied.Configurations.Where(each => each.Healing.Reason is not "").TakeLast(MaxChanges).Select(each => new HealingChange(each.Epoch, each.Healing.Reason))];
        ForgetWaits();
        foreach (var change in changes.Where(change => change.Epoch > epoch))
            log.Info("Self-healing, configuration {0}: {1}", change.Epoch, change.Reason);
        epoch = applied.Configuration.Epoch;
        Publish(applied.Configuration, waits: []);
    }

    private void OnTick()
    {
        var first = node.Board.Logs.Membership.Board;
        if (first.State is not { InForce.Configuration: var current, Leader: var leader })
            return;
        if (healer.OnTick(current, leader, node.Board.Hearing, (ulong)node.Platform.NowMs) is { } step)
        {
            var call = new ChangeCall(new MemberChange.Heal(step), new(TaskCreationOptions.RunContinuationsAsynchronously));
            call.Done.Task.PipeTo(Self, success: _ => new Ended(Failure: null), failure: e => new Ended(e.GetBaseException().Message));
            members.Tell(call);
        }
        if (healer.Waits.Count == 0)
            ForgetWaits();
        foreach (var wait in healer.Waits.Where(_ => leader == node.Self.Id))
        {
            var notice = new Notice($"Self-healing waits. {wait}") { IsInStatus = false, Level = LogLevel.InfoLevel };
            node.Board.Reported.Notices.Raise(NoticeTopic.Healing, notice, log);
        }
        Publish(current, healer.Waits);
    }

    // After a change, or after all was well, the same wait is logged again.
    private void ForgetWaits() => node.Board.Reported.Notices.Replace(NoticeTopic.Healing, [], log);

    private static string? WhyUnfit(NodeContext node, Member learner)
    {
        if (learner == node.Self)
            return null;
        if (node.Board.Peers.LastOf(learner) is not { IsLagging: false, Groups: var hosted })
            return $"Learner {learner.Id} cannot get a vote before it has caught up in all groups.";
        if (node.Board.Hearing.LacksDecisions(learner.Id))
            return $"Learner {learner.Id} cannot get a vote before it has copied the decisions.";
        // A group that has never had an entry may be known to this node alone.
        var needed = node.Board.Logs.Open.Where(log => log.Board.Chosen > 0).Select(log => log.Group.ToString());
        return needed.FirstOrDefault(group => !PaxosSettings.IsRegisterGroup(group) && !hosted.Contains(group)) is { } lacking
            ? $"Learner {learner.Id} cannot get a vote, because it does not host group {lacking}."
            : null;
    }

    private void Publish(Configuration current, IReadOnlyList<string> waits) =>
        node.Board.Reported.Healing = new HealingStatus(policy.Voters, current.Healing.IsPaused, waits, changes);

    private sealed record Ended(string? Failure) : INoSerializationVerificationNeeded;

    public static Props Props(NodeContext node, HealingPolicy policy, IActorRef members) => LocalProps.Create(() => new HealerActor(node, policy, members));
}
