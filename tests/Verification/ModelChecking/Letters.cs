using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;
using Paxos.Scenarios.Invariants;

namespace Paxos.Verification.ModelChecking;

/// <summary>
/// A message in the network of the check. The network is a set: each message may arrive at any time, any number of times, or never. So
/// loss, duplication, delay and reordering need no moves.
/// </summary>
/// <param name="From">A player's index, <see cref="AnAcceptor"/> or <see cref="Anyone"/>.</param>
/// <param name="To">A player's index, or <see cref="AnAcceptor"/>.</param>
internal readonly record struct Letter(int From, int To, Message Message)
{
    // The acceptor of the link. Acceptors have no names here.
    public const int AnAcceptor = -1;

    // The sender of a Chosen. Each step verifies that the receiver ignores the sender.
    public const int Anyone = -2;

    public bool IsCommon => From != AnAcceptor && To != AnAcceptor;
}

/// <param name="Acceptor">The acceptor whose link carries the letter, or -1.</param>
internal readonly record struct Send(int Acceptor, int Letter) : IComparable<Send>
{
    public int CompareTo(Send other) => (Letter, Acceptor).CompareTo((other.Letter, other.Acceptor));
}

/// <summary>Numbers the letters, and decides which roles of a node receive a message.</summary>
internal sealed class Letters(Cast cast)
{
    private readonly Interner<Letter> known = new();

    public Letter this[int letter] => known[letter];

    public IEnumerable<Send> FromPlayer(Player sender, NodeId to, Message message)
    {
        var from = message is Chosen ? Letter.Anyone : sender.Index;
        var acceptor = cast.Configuration.IndexOfVoter(to);
        var takers = MessageKinds.TakenBy(message).ToArray();
        if (acceptor >= 0 && takers.Contains(Role.Acceptor))
            yield return new Send(acceptor, known.Id(new Letter(from, Letter.AnAcceptor, message)));
        if (cast.PlayerAt(to) is { } player && takers.Contains(player.Place.Role))
            yield return new Send(-1, known.Id(new Letter(from, player.Index, message)));
    }

    // A Chosen would also reach the acceptor on the player's node. That letter is left out, because the node that first sent the Chosen has
    // sent it to all nodes.
    public IEnumerable<Send> FromAcceptor(NodeId to, Message message)
    {
        var from = message is Chosen ? Letter.Anyone : Letter.AnAcceptor;
        if (cast.PlayerAt(to) is { } player && MessageKinds.TakenBy(message).Contains(player.Place.Role))
            yield return new Send(-1, known.Id(new Letter(from, player.Index, message)));
    }
}
