namespace Paxos.Protocol.SingleDecree;

internal static class DecisionHandover
{
    /// <summary>Returns true if a quorum of these voters has taken over the decisions. Only then may the voters change again.</summary>
    public static bool IsDone(Configuration configuration, Func<Member, uint> openEpochOf) =>
        configuration.HasQuorum(voter => openEpochOf(voter) >= configuration.VoterEpoch);
}
