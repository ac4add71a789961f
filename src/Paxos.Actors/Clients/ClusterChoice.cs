using Akka.Actor;

namespace Paxos.Actors.Clients;

/// <summary>The pongs that may select a member.</summary>
/// <param name="HasMoved">True: the client has just left its cluster for an unrelated one, from which these pongs come.</param>
internal readonly record struct ChosenPongs(IReadOnlyList<MemberPong> Pongs, bool HasMoved = false)
{
    public static ChosenPongs None => new([]);
}

/// <summary>Makes each choice of a client's cluster, because another cluster may have got the address of a contact.</summary>
/// <remarks>
/// Invariants: no call leaves before each contact has answered, or has had <see cref="Patience"/> since the first answer. A member that
/// does not confirm the name in the settings never counts. The client follows a restore under the same name at once. It takes any other
/// cluster only after <see cref="OwnClusterWait"/>, and then by the rule of the first choice.
/// </remarks>
/// <param name="warn">Gets a line for each member that the client ignores.</param>
internal sealed class ClusterChoice(ClientSettings settings, KnownCluster cluster, KnownMembers members, Action<string> warn)
{
    public static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(400);

    private readonly HashSet<Address> answered = [];

    // For the first choice, in the order of each member's first answer.
    private readonly OrderedDictionary<Address, MemberPong> candidates = [];
    private readonly OwnClusterWait wait = new(settings);
    private bool isMade;
    private TimeSpan? ownRefusalAt;

    /// <summary>True if the first choice has a candidate, and waits for the other contacts.</summary>
    public bool IsPending => candidates.Count > 0;

    /// <summary>Why the last member was ignored for its release or its name. Null: none was, since the last one that fits.</summary>
    public string? WhyIgnored { get; private set; }

    /// <param name="hasMember">True if the client still has a member of its own cluster.</param>
    public ChosenPongs OnPong(MemberPong pong, bool hasMember)
    {
        if (!Admits(pong))
            return ChosenPongs.None;
        if (!isMade)
        {
            candidates[pong.Address] = pong;
            return ChosenPongs.None;
        }
        var isForeign = cluster.IsForeign(pong.Lineage);
        if (!isForeign && pong.Name == cluster.Name)
        {
            wait.OnOwn(pong);
            return new([pong]);
        }
        if (!hasMember && !(isForeign && settings.RefusesOtherClusters) && TryToLeave(pong) is { } chosen)
            return chosen;
        WarnOfStranger(pong);
        return ChosenPongs.None;
    }

    /// <summary>Notes any answer, also that of a node which does not serve. Call this after <see cref="OnPong"/>.</summary>
    /// <param name="place">The address of the ping.</param>
    public ChosenPongs OnAnswer(Address member, Address place)
    {
        if (isMade)
            return ChosenPongs.None;
        answered.UnionWith([member, place]);
        return answered.IsSupersetOf(members.All) ? MakeFirst() : ChosenPongs.None;
    }

    /// <summary>Notes the answer of a node that does not serve. Such an answer has only the name of the node's cluster.</summary>
    public void OnRefusal(string name, TimeSpan now)
    {
        if (name is not "" && name == cluster.Name)
            ownRefusalAt = now;
    }

    /// <summary>Makes the first choice, if it is pending.</summary>
    public ChosenPongs MakeFirst()
    {
        if (!IsPending)
            return ChosenPongs.None;
        var chosen = Take(Vote(candidates.Values));
        candidates.Clear();
        isMade = true;
        return chosen;
    }

    /// <summary>The sender of this pong gets the calls. It may belong to a restore.</summary>
    public void OnSelected(MemberPong pong)
    {
        cluster.Use(pong.Lineage);
        cluster.Name = pong.Name;
    }

    // Returns true if the member is new enough, and confirms the name in the settings if they have one.
    private bool Admits(MemberPong pong)
    {
        // A member of release 0.4.0 omits its lineage if it stops while it answers.
        if (pong is { Name: not "", Content.Lineage: null })
            return false;
        WhyIgnored = pong.Name is ""
            ? $"The node at {pong.Address} runs a release before 0.3.0, so it is ignored. Upgrade the members before their clients."
            : settings.Cluster is { } name && name != pong.Name
            ? $"The node at {pong.Address} belongs to another cluster, '{pong.Name}', and is ignored. paxos.client.cluster is '{name}'."
            : null;
        if (WhyIgnored is not null)
            warn(WhyIgnored);
        return WhyIgnored is null;
    }

    private ChosenPongs? TryToLeave(MemberPong stranger)
    {
        wait.OnStranger(stranger);
        if (!wait.IsOver(members.All, stranger.HeardAt))
            return null;
        var result = Vote(wait.Strangers);
        // The own members are up, and may serve again. A cluster of their name, or a restore, may have replaced them.
        var isUnrelated = result.Name != cluster.Name && result.Winners.Any(pong => cluster.IsForeign(pong.Lineage));
        if (isUnrelated && stranger.HeardAt - ownRefusalAt <= settings.SilentAfter + settings.RetryGate)
            return null;
        // The client does not give up its sessions for a cluster that cannot serve it.
        var isOfUse = result.Winners.Any(pong => pong.Content.Leader is not "" || !cluster.IsForeign(pong.Lineage));
        return isOfUse ? Take(result) : null;
    }

    private ChosenPongs Take(VoteResult result)
    {
        var advice = result.IsTie
            ? "As many contacts belong to each of the two clusters, so the app uses the one that has answered first. "
              + "Set paxos.client.cluster."
            : "Correct the contacts, or set paxos.client.cluster.";
        result.Losers.ForEach(loser => WarnOfStranger(loser, $" {advice}"));
        var lineage = result.Winners[0].Lineage;
        var hasMoved = cluster.IsForeign(lineage);
        cluster.Use(lineage);
        cluster.Name = result.Name;
        wait.OnOwn(result.Winners.MaxBy(pong => pong.HeardAt)!);
        return new(result.Winners, hasMoved);
    }

    private void WarnOfStranger(MemberPong pong, string advice = "") =>
        warn($"The node at {pong.Address} belongs to another cluster than the one that this app uses, and is ignored.{advice}");

    // The cluster of most members wins.
    private static VoteResult Vote(IReadOnlyCollection<MemberPong> pongs)
    {
        // A restored cluster gets the votes of its predecessor.
        var ranking = pongs.CountBy(pong => Newest(pong).Lineage).OrderByDescending(votes => votes.Value).ToList();
        var fitting = pongs.Where(pong => pong.Lineage == ranking[0].Key).ToList();
        // Clusters that were founded without an id differ only in their names.
        var name = fitting.CountBy(pong => pong.Name).MaxBy(votes => votes.Value).Key;
        fitting.RemoveAll(pong => pong.Name != name);
        return new(fitting, [.. pongs.Except(fitting)], name, ranking is [var first, var second, ..] && first.Value == second.Value);

        MemberPong Newest(MemberPong own) => pongs
            .Where(other => other.Lineage.Succeeds(own.Lineage) && other.Name == own.Name)
            .DefaultIfEmpty(own)
            .MaxBy(other => other.Lineage.Floor)!;
    }

    private sealed record VoteResult(List<MemberPong> Winners, List<MemberPong> Losers, string Name, bool IsTie);
}
