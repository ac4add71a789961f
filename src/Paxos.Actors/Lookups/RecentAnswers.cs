using Paxos.Protocol.Membership;

namespace Paxos.Actors.Lookups;

/// <summary>Merges the last answers of discovery, because a resolver may give another part of the addresses each time.</summary>
/// <remarks>Any thread may use it.</remarks>
internal sealed class RecentAnswers
{
    // Counted in answers, so that a slow resolver gets as many chances as a fast one.
    private const int KeptAnswers = 15;

    private readonly Lock gate = new();
    private List<IReadOnlyList<string>> answers = [];

    /// <summary>Returns the addresses of this answer and of the last ones, sorted.</summary>
    public List<string> Merge(IReadOnlyList<string> answer)
    {
        lock (gate)
        {
            answers = [answer, .. answers.Take(KeptAnswers - 1)];
            return [.. answers.SelectMany(each => each).Distinct().Take(ClusterSearch.MaxNodes).Order(StringComparer.Ordinal)];
        }
    }
}
