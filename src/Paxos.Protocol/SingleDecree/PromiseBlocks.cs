namespace Paxos.Protocol.SingleDecree;

/// <summary>Lets one write of an acceptor cover its promises in a whole block of rounds, so that phase 1 waits for no disk.</summary>
/// <param name="Rounds">The size of a block. It is a power of two, so no block crosses the end of an epoch.</param>
/// <param name="ExactNames">
/// After its start, the acceptor writes each promise until it has promised this many names. A spec with a few decisions therefore sees its
/// exact ballots after a restart.
/// </param>
internal sealed record PromiseBlocks(ulong Rounds, int ExactNames)
{
    public static readonly PromiseBlocks Default = new(Rounds: 1024, ExactNames: 48);

    /// <summary>Returns this ballot with the last round of its block.</summary>
    public Ballot EndOf(Ballot ballot) => ballot with { Round = ballot.Round | (Rounds - 1) };
}
