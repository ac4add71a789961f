using Akka.Actor;
using Paxos.Actors.Wire;
using Lineage = Paxos.Protocol.Lineage;
using Proto = Paxos.Actors.Wire.Proto;

namespace Paxos.Actors.Clients;

/// <summary>A serving member's answer to a ping.</summary>
internal sealed record MemberPong(Proto.Replies Content, Address Address, IActorRef Receptionist, TimeSpan HeardAt)
{
    public Lineage? Lineage => FormationFormat.FromProto(Content.Lineage);

    /// <summary>A restore under another name is a copy, such as staging, and does not replace its origin.</summary>
    /// <param name="name">Empty: it is unknown.</param>
    public bool HasOtherNameThan(string name) => name is not "" && Content.Cluster is not "" && Content.Cluster != name;
}

/// <summary>Chooses the cluster with which a client begins, because another cluster may have got the address of a contact.</summary>
/// <remarks>
/// Invariant: no call leaves before each contact has answered, or has had <see cref="Patience"/> since the first answer. A member that does
/// not confirm the name in the settings never counts.
/// </remarks>
/// <param name="warn">Gets a line for each member that the client ignores.</param>
internal sealed class ClusterChoice(ClientSettings settings, Action<string> warn)
{
    public static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(400);

    private readonly HashSet<Address> answered = [];

    // In the order of each member's first answer.
    private readonly OrderedDictionary<Address, MemberPong> candidates = [];

    public bool IsMade { get; private set; }

    /// <summary>Why the last member was ignored for its name. Null: none was, since the last one with the right name.</summary>
    public string? WrongName { get; private set; }

    /// <summary>Returns true if the member confirms the name in the settings, or if they have none.</summary>
    public bool Admits(MemberPong pong)
    {
        var theirs = pong.Content.Cluster;
        WrongName = settings.Cluster is not { } name || name == theirs ? null
            : theirs is "" ? $"The node at {pong.Address} does not send the name of its cluster, so it is ignored. Upgrade the members to "
                + $"release 0.3.0 before you set paxos.client.cluster to '{name}'."
            : $"The node at {pong.Address} belongs to another cluster, '{theirs}', and is ignored. paxos.client.cluster is '{name}'.";
        if (WrongName is not null)
            warn(WrongName);
        return WrongName is null;
    }

    /// <summary>Notes any answer, also that of a node which does not serve.</summary>
    /// <param name="askedAt">The address of the ping, if the answer has it.</param>
    public void OnAnswer(Address member, Address? askedAt) => answered.UnionWith([member, askedAt ?? member]);

    /// <summary>Keeps the pong until the choice is made. Returns true for the first member.</summary>
    public bool Add(MemberPong pong)
    {
        var isFirst = candidates.Count == 0;
        candidates[pong.Address] = pong;
        return isFirst;
    }

    public bool HasHeard(IEnumerable<Address> contacts) => candidates.Count > 0 && answered.IsSupersetOf(contacts);

    /// <summary>Makes the choice, and returns the pongs of that cluster. A member that sends no lineage fits any cluster.</summary>
    public List<MemberPong> Make()
    {
        IsMade = true;
        var all = candidates.Values.Where(pong => pong.Lineage is not null).ToList();
        // A restored cluster gets the votes of its predecessor.
        var ranking = all.Select(pong => Newest(pong).Lineage!.Value).CountBy(lineage => lineage)
            .OrderByDescending(votes => votes.Value).ToList();
        var reason = ranking is [var first, var second, ..] && first.Value == second.Value
            ? "As many contacts belong to each of the two clusters, so the app uses the one that has answered first. "
              + "Set paxos.client.cluster."
            : "Correct the contacts, or set paxos.client.cluster.";
        var byFit = candidates.Values.ToLookup(pong => pong.Lineage is not { } lineage || lineage == ranking[0].Key);
        foreach (var other in byFit[false])
            warn($"The node at {other.Address} belongs to another cluster than the one that this app uses, and is ignored. {reason}");
        return [.. byFit[true]];

        MemberPong Newest(MemberPong own) => all
            .Where(other => other.Lineage!.Value.Succeeds(own.Lineage!.Value) && !other.HasOtherNameThan(own.Content.Cluster))
            .DefaultIfEmpty(own)
            .MaxBy(other => other.Lineage!.Value.Floor)!;
    }
}
