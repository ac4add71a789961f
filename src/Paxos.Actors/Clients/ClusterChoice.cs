using Akka.Actor;
using Paxos.Protocol.Log;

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
        whyIgnored = WhyForeign(pong);
        if (whyIgnored is not null)
            warn(whyIgnored);
        else
            first?.Add(pong);
        if (whyIgnored is null && first is null)
            cluster.KeyLayout = pong.Content.Standing.KeyLayout;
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
        cluster.KeyLayout = candidates.First(pong => pong.Lineage == lineage).Content.Standing.KeyLayout;
        (first, cluster.Lineage) = (null, lineage);
        return [.. candidates.Where(Admits)];
    }

    private string? WhyForeign(MemberPong pong)
    {
        if ((pong.Content.Standing?.Rules ?? 0) < LogRules.Oldest)
        {
            return $"The node at {pong.Address} runs an older release that has not reached log rules {LogRules.Oldest}, so it is ignored. "
                + $"Upgrade the members to {LogRules.OldestRelease} or later before their clients, and remove paxos.log.newest-rules if it "
                + "holds them back.";
        }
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
