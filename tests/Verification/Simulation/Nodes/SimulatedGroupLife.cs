using Paxos.Protocol;
using Paxos.Protocol.Groups;
using Paxos.Protocol.Log;
using Paxos.Protocol.Membership;
using Timer = Paxos.Protocol.Timer;

namespace Paxos.Verification.Simulation;

/// <summary>Hosts the <see cref="GroupLife"/> of one log for one process, and checks each change that it reports as settled.</summary>
internal sealed class SimulatedGroupLife : IHost
{
    private readonly SimulatedNode node;
    private readonly SimulatedLog log;
    private readonly LogSimulation world;
    private readonly GroupLife life;
    private readonly SimulatedTimers timers;
    private readonly Outbox outbox = new();

    public SimulatedGroupLife(GroupLife life, SimulatedNode node, SimulatedLog log, LogSimulation world)
    {
        this.life = life;
        this.node = node;
        this.log = log;
        this.world = world;
        timers = new SimulatedTimers(node, world, timer => Act(effects => life.OnTimer(timer, effects)));
        CatchUp = new CatchUp((long)world.Options.CallWithin.TotalMilliseconds, world.Options.Log.Window);
    }

    public GroupState State => life.State;

    public CatchUp CatchUp { get; }

    // Not the node's clock, because reading that draws a random number.
    public long NowMs => world.Schedule.NowUs / 1000;

    public string? WhyNotReady => State.WhyNotReady(node.Id, CatchUp, NowMs);

    /// <inheritdoc cref="GroupLife.On"/>
    public bool On(NodeId from, Message message)
    {
        if (world.Protocol.ChosenIn(message) is { } chosen)
            CatchUp.OnChosen(chosen, isFromPeer: from != node.Id, NowMs);
        var (isTaken, settled) = (false, State.SettledEpoch);
        Act(effects => isTaken = life.On(from, message, effects));
        world.Marks.Hit(isTaken && message is Refused { Why: Refusal.Behind } refused && RequestIds.SettlementIn(refused.Id) > 0, LogMarks.DoneLater);
        if (State.SettledEpoch > settled && State.InForce!.Configuration is var members && members.Epoch == State.SettledEpoch)
        {
            world.Trace($"{node.Id}: settled in {State.Group}: {members}");
            log.Group.Changes.Done(members);
        }
        return isTaken;
    }

    public void Hear(Connectivity view) => life.Connectivity = view;

    public void OnApplied(InForce applied) => Act(effects => life.OnApplied(applied, effects));

    public void Follow(IReadOnlyList<Configuration> configurations) => Act(effects => life.Follow(configurations, effects));

    public void BecomeVoter() => Act(life.BecomeVoter);

    public void Crash() => timers.StopAll();

    private void Act(Action<Effects> act)
    {
        var effects = new Effects();
        act(effects);
        outbox.Add(effects, this);
    }

    void IHost.Send(NodeId to, Message message) => world.Send(node, to, message, log.Group);

    void IHost.StartTimer(Timer timer, TimeSpan min, TimeSpan max) => timers.Start(timer, min, max);

    void IHost.StopTimer(Timer timer) => timers.Stop(timer);

    void IHost.Tell(Effect.Told told) => log.StartVoting();
}
