using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.Scenarios.Invariants;
using Timer = Paxos.Protocol.Timer;

namespace Paxos.Scenarios.Playback;

/// <summary>Hosts a role of a replicated log in a scenario.</summary>
internal sealed class LogRoleHost(Place place, NodeHost node, LogScene scene, Func<ILogRole> create) : RoleHost(place, scene)
{
    private ILogRole role = null!;

    public Outcome.WaitsToStand? StandsAfter { get; private set; }

    protected override void On(NodeId from, Message message, Effects yields) => role.On(from, message, node.Now, yields);

    protected override void OnTimer(Timer timer, Effects yields) => role.OnTimer(timer, node.Now, yields);

    protected override void Recover(IReadOnlyList<Event> events)
    {
        role = create();
        foreach (var @event in events)
            ((IJournaledRole)role).Recover(@event);
    }

    protected override void Write(CanonicalWriter writer) => role.Write(writer);

    protected override void OnTold(Effect.Told told) => node.Told(told);

    protected override bool IsTold(Effect effect) => effect is Effect.Send send && send.To != Place.Node;

    // Nearly every message starts a timer. The course mentions only the wait for an election, and the node reports it.
    protected override Outcome? Started(Timer timer, TimeSpan min, TimeSpan max)
    {
        if (timer == Timer.Stand)
            StandsAfter = new Outcome.WaitsToStand(min, max);
        return null;
    }
}
