using Akka.Actor;

namespace Paxos.Actors.Clients;

/// <summary>Decides which members may get the calls of a client, because another cluster may have the address of a contact.</summary>
/// <remarks>
/// Invariants: a member counts only if it confirms the name in the settings. After <see cref="FirstChoice"/>, it must also belong to the
/// chosen cluster, or to a restore that has replaced it.
/// </remarks>
/// <param name="warn">Gets a line for each member that the client ignores.</param>
internal sealed class ClusterChoice(ClientSettings settings, KnownCluster cluster, KnownMembers members, Action<string> warn)
{
    // Null: the choice is made.
    private FirstChoice? first = new(settings, members);
    private string? whyIgnored;

    /// <summary>True if the first choice has a candidate, but is not made yet.</summary>
    public bool IsPending => first?.HasCandidates == true;

    /// <summary>Why the client does not use the members that answer, or null.</summary>
    public string? Problem => first?.Conflict ?? whyIgnored;

    /// <summary>Returns true if the pong may select its member. The first choice keeps each pong until it is made.</summary>
    public bool Admits(MemberPong pong)
    {
        // A member of release 0.4.0 omits its lineage if it stops while it answers.
        if (pong is { Name: not "", Content.Lineage: null })
            return false;
        whyIgnored = WhyForeign(pong);
        if (whyIgnored is not null)
            warn(whyIgnored);
        else
            first?.Add(pong);
        if (whyIgnored is null && first is null && pong.Content.Standing.KeyLayout is not "" and var layout)
            cluster.KeyLayout = layout;
        return whyIgnored is null && first is null;
    }

    /// <inheritdoc cref="FirstChoice.OnAnswer"/>
    public void OnAnswer(Address member, Address place) => first?.OnAnswer(member, place);

    /// <summary>Makes the first choice if that is possible now. Returns the pongs that may select a member as a result.</summary>
    public IReadOnlyList<MemberPong> TryMakeFirst(TimeSpan now)
    {
        if (first?.TryMake(now) is not { } lineage)
        {
            if (first?.Conflict is { } conflict)
                warn(conflict);
            return [];
        }
        var candidates = first.Candidates;
        // A watch that sees the lineage must see the layout too.
        cluster.KeyLayout = candidates.Where(pong => pong.Lineage == lineage).Max(pong => pong.Content.Standing.KeyLayout) ?? "";
        (first, cluster.Lineage) = (null, lineage);
        return [.. candidates.Where(Admits)];
    }

    private string? WhyForeign(MemberPong pong)
    {
        if (pong.Name is "")
            return $"The node at {pong.Address} runs a release before 0.3.0, so it is ignored. Upgrade the members before their clients.";
        if (pong.Name != settings.Cluster)
        {
            return $"The node at {pong.Address} belongs to another cluster, '{pong.Name}', and is ignored. This app's cluster is "
                + $"'{settings.Cluster}'. Correct the contacts, or paxos.client.cluster (the option Cluster).";
        }
        if (cluster.Lineage is not { } own || pong.Lineage == own || pong.Lineage.Succeeds(own))
            return null;
        return own.Succeeds(pong.Lineage)
            ? $"The node at {pong.Address} is ignored, because a restore has replaced its cluster."
            : $"The node at {pong.Address} belongs to another cluster that is also named '{pong.Name}', and is ignored. "
                + "Correct the contacts. If that cluster is meant to replace the one that this app has used, restart the app.";
    }
}
