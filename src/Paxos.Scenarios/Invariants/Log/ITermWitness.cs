using System.Collections.Immutable;
using Paxos.Protocol;

namespace Paxos.Scenarios.Invariants;

/// <param name="Vote">The candidate that has the server's vote in this term. Default: none.</param>
/// <param name="Log">The term of each entry, from slot 1 on.</param>
internal sealed record TermState(ulong Term, NodeId Vote, ImmutableArray<ulong> Log);

/// <summary>The witness of a protocol with terms. Scenarios use it to begin in the middle of a history, and to check logs.</summary>
internal interface ITermWitness : IWitness
{
    /// <summary>Returns what the server has begun to write so far.</summary>
    TermState StateOf(Member member);

    /// <summary>Begins the history of a server with this state, and returns its journal. All entries are no-ops.</summary>
    IReadOnlyList<Event> Begin(Member member, TermState state);

    /// <summary>The slots up to this one were committed before the history began. This member's log has them.</summary>
    void BeginCommitted(Member member, ulong through);
}
