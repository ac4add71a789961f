using Paxos.Protocol;
using Paxos.Protocol.Groups;
using Paxos.Protocol.Log;
using Paxos.Protocol.Members;

namespace Paxos.TestKit.Simulation;

/// <summary>Changes the members for callers of one simulated node, as a real node does.</summary>
internal sealed class SimulatedMembers : IHost, IMembershipView
{
    private readonly SimulatedNode node;
    private readonly LogSimulation world;
    private readonly MemberChanges changes;
    private readonly Effects effects = new();
    private readonly Outbox outbox = new();
    private readonly HashSet<ulong> calls = [];
    private ulong lastCall;

    public SimulatedMembers(SimulatedNode node, LogSimulation world)
    {
        this.node = node;
        this.world = world;
        changes = new MemberChanges(node.Id, this, RequestIds.FirstOfChanges(world.NextId() << 24));
    }

    public bool IsBusy => calls.Count > 0;

    /// <param name="next">Returns the next configuration, or throws an <see cref="ArgumentException"/>.</param>
    public void Change(NodeId changed, Func<Configuration, Configuration> next)
    {
        var call = ++lastCall;
        calls.Add(call);
        node.At(world.Schedule.NowUs + (long)world.Options.CallWithin.TotalMicroseconds, () => Act(() => changes.GiveUp(call, effects)));
        Act(() => changes.Change(call, changed, next, node.Now, effects));
    }

    public void OnRound()
    {
        if (IsBusy)
            Act(() => changes.OnTick(node.Now, effects));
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
        !world.Options.WaitsForDecisions || configuration.HasQuorum(voter => node.OpenEpochOf(voter) >= configuration.VoterEpoch);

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
                calls.Remove(m.CallId);
                break;
            case ChangeRejected m:
                world.Trace($"{node.Id} rejects a change: {m.Why}");
                calls.Remove(m.CallId);
                break;
            case ChangeNotMade m:
                calls.Remove(m.CallId);
                break;
            case ChangeUnknown m:
                calls.Remove(m.CallId);
                break;
        }
    }
}
