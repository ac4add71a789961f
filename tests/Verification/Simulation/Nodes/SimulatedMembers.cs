using Paxos.Protocol;
using Paxos.Protocol.Groups;
using Paxos.Protocol.Healing;
using Paxos.Protocol.Log;
using Paxos.Protocol.Membership;
using Paxos.Protocol.SingleDecree;

namespace Paxos.Verification.Simulation;

/// <summary>Changes the members for callers of one simulated node, as a real node does.</summary>
internal sealed class SimulatedMembers : IHost, IMembershipView
{
    private readonly SimulatedNode node;
    private readonly LogSimulation world;
    private readonly MemberChanges changes;
    private readonly Effects effects = new();
    private readonly Outbox outbox = new();
    private readonly HashSet<ulong> calls = [];
    private readonly Healer? healer;
    private ulong lastCall;
    private ulong healingCall;

    public SimulatedMembers(SimulatedNode node, LogSimulation world)
    {
        this.node = node;
        this.world = world;
        changes = new MemberChanges(node.Id, this, RequestIds.FirstOfChanges(world.NextId() << 24));
        // Safety must not depend on the choice of the learner.
        healer = world.Options.Heals ? new Healer(node.Self, Autoscaler.PolicyOf(world.Options), whyUnfit: _ => null) : null;
    }

    public bool IsBusy => calls.Count > 0;

    /// <param name="next">Returns the next configuration, or throws an <see cref="ArgumentException"/>.</param>
    public void Change(NodeId changed, Func<Configuration, Configuration> next) => Call(call => changes.Change(call, changed, next, node.Now, effects));

    public void PauseHealing(bool isPaused) => Call(call => changes.PauseHealing(call, current => current.PauseHealing(isPaused), node.Now, effects));

    public void OnHello(Member from, Hello hello) => healer?.OnHello(from, hello, address: "");

    private void Call(Action<ulong> begin)
    {
        var call = ++lastCall;
        calls.Add(call);
        node.At(world.Schedule.NowUs + (long)world.Options.CallWithin.TotalMicroseconds, () => Act(() => changes.GiveUp(call, effects)));
        Act(() => begin(call));
    }

    public void OnRound()
    {
        if (IsBusy)
            Act(() => changes.OnTick(node.Now, effects));
        if (node.Log.Life?.State is not { InForce.Configuration: var current, Leader: var leader })
            return;
        if (!current.HasStore && leader == node.Id && !IsBusy)
            Change(default, newest => newest.HasStore ? throw new ArgumentException("The store is in use.") : newest.UseStore());
        if (healer?.OnTick(current, leader, node.Connectivity, node.Now.MonotonicMs) is { } step)
            Call(call => changes.Change(healingCall = call, step.Node, step.After, node.Now, effects));
    }

    public void OnApplied(Configuration applied)
    {
        if (IsBusy)
            Act(() => changes.OnApplied(applied, node.Now, effects));
    }

    public bool OnRefused(Refused refused)
    {
        var isTaken = false;
        if (IsBusy)
            Act(() => isTaken = changes.OnRefused(refused, node.Now, effects));
        return isTaken;
    }

    private void Act(Action act)
    {
        if (node.Members != this)
            return;
        act();
        outbox.Add(effects, this);
        effects.Clear();
    }

    IEnumerable<GroupState> IMembershipView.Groups => node.Logs.Select(log => log.Life!.State);

    NodeId IMembershipView.Leader => node.Log.Life!.State.Leader;

    bool IMembershipView.TakesPart => node.Front is not null;

    bool IMembershipView.WasRemoved => node.IsGone;

    bool IMembershipView.HaveDecisionsMoved(Configuration configuration) =>
        !world.Options.WaitsForDecisions || DecisionHandover.IsDone(configuration, node.OpenEpochOf);

    void IHost.Send(NodeId to, Message message)
    {
        var request = (Reconfigure)message;
        world.Administrator.Requested(request);
        world.Send(node, to, request);
    }

    void IHost.Tell(Effect.Told told)
    {
        switch (told)
        {
            case MembersChanged m:
                world.Marks.Hit(LogMarks.ChangeReported);
                End(m.CallId, failure: null);
                break;
            case ChangeRejected m:
                world.Trace($"{node.Id} rejects a change: {m.Why}");
                End(m.CallId, m.Why);
                break;
            case ChangeNotMade m:
                End(m.CallId, "not made");
                break;
            case ChangeUnknown m:
                End(m.CallId, "unknown");
                break;
        }
    }

    private void End(ulong call, string? failure)
    {
        calls.Remove(call);
        if (call == healingCall)
            healer!.OnEnded(failure);
    }
}
