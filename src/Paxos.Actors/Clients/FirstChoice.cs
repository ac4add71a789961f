using Akka.Actor;
using Paxos.Protocol;

namespace Paxos.Actors.Clients;

/// <summary>Chooses the cluster of a client that has just started, among those that have its name.</summary>
/// <remarks>
/// Invariant: neither the order of the answers nor the number of contacts decides. A restore wins over the cluster that it has replaced.
/// Of unrelated clusters, one wins only if it alone has a leader, so that a forgotten node cannot keep a client from its cluster.
/// </remarks>
internal sealed class FirstChoice(ClientSettings settings, KnownMembers members)
{
    /// <summary>After the first answer, the choice waits this long for a contact to which a connection has failed.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(400);

    private readonly HashSet<Address> answered = [];
    private readonly HashSet<Address> everHeard = [];

    // The last pong of each member, in the order of their first answers.
    private readonly OrderedDictionary<Address, MemberPong> candidates = [];

    // When a member of each cluster has last named a leader.
    private readonly Dictionary<Lineage, TimeSpan> ledAt = [];
    private TimeSpan beganAt;

    public bool HasCandidates => candidates.Count > 0;

    public IReadOnlyList<MemberPong> Candidates => candidates.Values;

    /// <summary>Names the clusters between which the last attempt could not decide, or is null.</summary>
    public string? Conflict { get; private set; }

    public void Add(MemberPong pong)
    {
        if (!HasCandidates)
            beganAt = pong.HeardAt;
        candidates[pong.Address] = pong;
        everHeard.UnionWith([pong.Address, pong.Place]);
        if (pong.Content.Leader is not "")
            ledAt[pong.Lineage] = pong.HeardAt;
    }

    /// <summary>Notes any answer, also that of a node which does not serve or belongs to a cluster with another name.</summary>
    /// <param name="place">The address of the ping.</param>
    public void OnAnswer(Address member, Address place) => answered.UnionWith([member, place]);

    /// <summary>Returns null if the client must wait.</summary>
    public Lineage? TryMake(TimeSpan now)
    {
        // The client's own network may have failed. So all must answer again, or the cluster that was heard last would win.
        if (Candidates.Any(pong => now - pong.HeardAt > settings.SilentAfter))
        {
            candidates.Clear();
            answered.Clear();
        }
        var all = Candidates.Select(pong => pong.Lineage).Distinct().ToList();
        var newest = all.FindAll(lineage => !all.Exists(other => other.Succeeds(lineage)));
        var rivals = newest.FindAll(HasLeader) is [_, ..] led ? led : newest;
        Conflict = rivals.Count > 1 ? Describe(rivals) : null;
        return rivals is [var only] && members.All.Except(answered).All(contact => now - beganAt >= PatienceWith(contact)) ? only : null;
    }

    // A leader counts for SilentAfter, measured to the newest answer, so that an election or an outage does not hide a rival cluster. The
    // leader of a replaced cluster counts for its restore.
    private bool HasLeader(Lineage lineage) => ledAt.Any(led =>
        (led.Key == lineage || lineage.Succeeds(led.Key)) && Candidates.Max(pong => pong.HeardAt) - led.Value <= settings.SilentAfter);

    // A connection that is still being opened may lead to the right cluster, after a lost packet or a slow name lookup.
    private TimeSpan PatienceWith(Address contact) =>
        everHeard.Contains(contact) || !members.Links.To(members.PlaceOf(contact)).HasFailedTest ? settings.SilentAfter : Patience;

    private string Describe(List<Lineage> rivals)
    {
        var clusters = rivals.Select(lineage => Candidates.Where(pong => pong.Lineage == lineage))
            .Select(pongs => $"one at {string.Join(", ", pongs.Select(pong => $"{pong.Place.Host}:{pong.Place.Port}").Order())}");
        return $"The contacts lead to {rivals.Count} unrelated clusters named '{settings.Cluster}', so this app uses none of them: "
            + $"{string.Join(", and ", clusters.Order())}. Remove the wrong contacts. .NET merges the lists of several settings files, "
            + "so write Contacts there as one text with commas.";
    }
}
