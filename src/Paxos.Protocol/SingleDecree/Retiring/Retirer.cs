namespace Paxos.Protocol.SingleDecree;

/// <summary>Gives a range to all members, and counts the voters that have stored it. It serves one call, and persists nothing.</summary>
/// <remarks>
/// Invariant: when <see cref="HasQuorum"/>, no later call gets past phase 1 for a covered name. In this epoch, each quorum has a voter that
/// answers <see cref="Retired"/>. A voter counts only if it had the range before it sealed the epoch, so later voters copy the range.
/// </remarks>
internal sealed class Retirer(StoreRange request, Configuration configuration)
{
    // The members that have the range, each with the highest epoch in which it has voted with it.
    private readonly Dictionary<NodeId, uint> stored = [];

    public RetiredRange Range => request.Range;

    public bool HasQuorum => Quorum.Of(configuration, voter => Counts(voter.Id)).CompletesPhase2;

    /// <summary>The members whose answer is missing, or does not count in this epoch.</summary>
    public IEnumerable<NodeId> Silent =>
        configuration.Everyone.Where(member => configuration.IndexOfVoter(member) < 0 ? !stored.ContainsKey(member) : !Counts(member));

    /// <summary>Call it again at intervals.</summary>
    public void Ask(Effects effects)
    {
        foreach (var member in Silent)
            effects.Send(member, request);
    }

    public void On(NodeId from, RangeStored answer)
    {
        if (answer.Id == request.Id)
            stored[from] = Math.Max(stored.GetValueOrDefault(from), answer.VotingEpoch);
    }

    public void Move(Configuration next) => configuration = next;

    private bool Counts(NodeId voter) => stored.GetValueOrDefault(voter) == configuration.VoterEpoch;
}
