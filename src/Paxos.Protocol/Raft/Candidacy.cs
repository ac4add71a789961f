namespace Paxos.Protocol.Raft;

/// <summary>The votes that this server has got in one election.</summary>
/// <param name="term">The term that the server wants to lead. During a pre-vote, it has not begun.</param>
/// <param name="isPreVote">True: the server only asks whether it would be elected (T 9.6).</param>
internal sealed class Candidacy(ulong term, bool isPreVote, Configuration configuration)
{
    private Quorum votes = new(configuration);

    public ulong Term => term;

    public bool IsPreVote => isPreVote;

    /// <summary>Returns true if a majority has now voted for this server.</summary>
    public bool Add(NodeId voter) => votes.Add(voter) && votes.HasJustCompletedPhase1;

    public void Write(CanonicalWriter writer)
    {
        writer.Number(term);
        writer.Flag(isPreVote);
        writer.Bytes(configuration.Encode().Bytes.Span);
        votes.Write(writer);
    }

    public static Candidacy Read(ref CanonicalReader reader)
    {
        var (term, isPreVote, configuration) = (reader.Number(), reader.Flag(), Configuration.Decode(new Value(reader.Bytes().ToArray())));
        return new Candidacy(term, isPreVote, configuration) { votes = Quorum.Read(configuration, ref reader) };
    }
}
