using Paxos.Scenarios.Playback;

namespace Paxos.Scenarios.Rendering;

/// <summary>Explains the founding of a cluster.</summary>
internal sealed class FoundingNarrator : Narrator
{
    protected override IEnumerable<Statement> Tell(Cause.Began began, Turn turn) => [Say($"{began.Place.Node} {began.What}.")];

    protected override IEnumerable<Statement> Tell(Cause.Received received, Turn turn) =>
        [Say(received.Place.Node, "gets", "get", $" {received.Packet.Message} from {received.Packet.From}.")];
}
