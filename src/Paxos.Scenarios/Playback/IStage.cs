using Paxos.Protocol;
using Paxos.Scenarios.Invariants;

namespace Paxos.Scenarios.Playback;

/// <summary>The environment of the roles in a scenario.</summary>
internal interface IStage
{
    /// <summary>Virtual time. It only passes when a timer fires.</summary>
    TimeSpan Now { get; }

    void PassTo(TimeSpan time);

    /// <returns>Null: the message stays inside the node.</returns>
    Outcome? Send(RoleHost from, NodeId to, Message message);

    void Writing(Place place, Event @event) { }

    void Durable(Place place, Event @event);

    void Break(InvariantException broken);
}
