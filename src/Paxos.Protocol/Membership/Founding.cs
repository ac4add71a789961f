using static Paxos.Protocol.Membership.RefusalText;

namespace Paxos.Protocol.Membership;

/// <summary>
/// Makes the founders agree on the genesis, which is the first configuration. The first voter builds it from the incarnations of all
/// founders, and the others adopt it. It opens when all of them hold it durably.
/// </summary>
/// <remarks>
/// Two different geneses never both open, unless all data directories of the first one were replaced. An incarnation writes its genesis to
/// disk before it tells other nodes, and never adopts another one. A genesis opens only when every incarnation in it has told the others.
/// So two open geneses have no incarnation in common. The proof assumes one list of members, so a node adopts only a genesis with the
/// members of its settings.
/// <para>
/// Empty founders cannot tell a first start from the loss of all their disks, so a genesis needs an order. An order names the incarnations
/// of all founders, and is never stored. So it founds nothing once a data directory was replaced, however late it arrives.
/// </para>
/// </remarks>
/// <param name="settings">The members that the settings name. Their incarnations are unknown.</param>
/// <param name="succession">For the genesis of a cluster that begins with the data of another one.</param>
/// <param name="inheritedId">The <see cref="Lineage.Id"/> that goes with the succession.</param>
internal sealed class Founding(Identity self, Configuration settings, Succession succession, ulong inheritedId)
{
    private readonly RefusalText text = new(self);

    // The last Hello of each node.
    private readonly Dictionary<NodeId, (Member Member, Hello Hello)> heard = [];

    // The members that hold this node's genesis.
    private readonly HashSet<NodeId> holders = [];
    private bool isOpenElsewhere;
    private Configuration? order;

    public Configuration Settings => settings;

    public bool IsFounder(NodeId node) => settings.Everyone.Contains(node);

    /// <summary>True if this node orders the founding with whichever founders it hears.</summary>
    public bool HasStandingOrder { get; set; }

    /// <summary>The order that this node passes on to the first voter, or null.</summary>
    public Configuration? Order => HasStandingOrder ? Founders : order;

    /// <summary>True if this node or another founder has an order for the data directories that the founders have now.</summary>
    public bool IsOrdered => Founders is { } founders
        && (HasStandingOrder || Fits(order, founders) || Others(settings).Any(node => Fits(heard[node].Hello.Order, founders)));

    /// <summary>True if a founder holds a genesis that names this node.</summary>
    public bool HasBegunElsewhere => heard.Values.Any(last => last.Hello.Genesis?.Names(self.Member) == true);

    public bool HasHeardAll => Others(settings).All(heard.ContainsKey);

    private Configuration? Founders => HasHeardAll
        ? new Configuration(Configuration.FirstEpoch, settings.Voters.Select(Alive), settings.Learners.Select(Alive), settings.Rule)
        : null;

    public void Hear(Member from, Hello hello) => heard[from.Id] = (from, hello);

    /// <inheritdoc cref="Formation.TakeOrder"/>
    public bool TakeOrder(Predicate<Member> answers)
    {
        if (!HasHeardAll || !Others(settings).All(node => !heard[node].Hello.IsOpen && answers(heard[node].Member)))
            return false;
        order = Founders;
        return true;
    }

    /// <summary>Returns the genesis if this node is to build it now, or else null.</summary>
    /// <remarks>Only the first voter builds one, so two geneses are rare even if directories are deleted while the cluster forms.</remarks>
    public Configuration? Build(ulong ownRules)
    {
        if (settings.Voters[0].Id != self.Node || !IsOrdered)
            return null;
        var rules = Others(settings).Select(node => heard[node].Hello.Rules).Append(ownRules).Min();
        return new Configuration(Configuration.FirstEpoch, settings.Voters.Select(Alive), settings.Learners.Select(Alive), settings.Rule)
        {
            Succession = succession,
            // A restored or recovered cluster sets its rules in the entry of its succession.
            FirstRules = succession.IsNone ? rules : 0,
            ClusterId = succession.IsNone ? NewId : inheritedId,
            HasStore = true,
        };
    }

    /// <summary>Returns why a node without a genesis must not adopt this one, or null.</summary>
    public string? WhyNotAdopted(Configuration theirs, Member from, ulong ownRules)
    {
        if (WhyNotNamed(theirs, from) is { } why)
            return why;
        if (!HasMembersOfSettings(theirs))
            return text.SettingsDiffer(settings, theirs, from);
        // This node announced newer rules, and was then restarted with an older version or a lower setting.
        return theirs.FirstRules > ownRules ? text.RulesAreNewer(theirs.FirstRules, ownRules) : null;
    }

    /// <summary>Handles the Hello of any node, because the other founders may all have been replaced while this node was down.</summary>
    public void LookForOpening(Configuration genesis, Hello hello) =>
        isOpenElsewhere |= hello.IsOpen && genesis.ClusterId != 0 && hello.Genesis?.ClusterId == genesis.ClusterId;

    /// <summary>Handles the Hello of a member of this node's genesis. Returns why that genesis can never open, or null.</summary>
    public string? Compare(Configuration genesis, Member from, Hello hello)
    {
        // The genesis of a node that joined later says nothing about how the cluster was formed.
        if (genesis.Epoch > Configuration.FirstEpoch || hello.Genesis is not { Epoch: Configuration.FirstEpoch } theirs)
            return null;
        // The peer holds its genesis for ever.
        if (!theirs.Equals(genesis))
            return WhyNotNamed(theirs, from) ?? text.TwoGeneses(genesis, theirs, from);
        Assertion.Holds(genesis.Names(from), Assertion.OneCluster, "A node holds a genesis that does not name its incarnation.");
        holders.Add(from.Id);
        isOpenElsewhere |= hello.IsOpen;
        return null;
    }

    public bool MayOpen(Configuration genesis) =>
        genesis.Epoch > Configuration.FirstEpoch || isOpenElsewhere || Others(genesis).All(holders.Contains);

    public IEnumerable<NodeId> WaitingFor(Configuration? genesis)
    {
        if (genesis is not null)
            return Others(genesis).Where(node => !holders.Contains(node));
        var silent = Others(settings).Where(node => !heard.ContainsKey(node)).ToArray();
        return silent.Length > 0 ? silent : Others(settings).Take(1);
    }

    /// <summary>Returns a warning for the log if the settings name other members than the genesis, or null.</summary>
    public string? DifferenceTo(Configuration? genesis) =>
        genesis is { Epoch: Configuration.FirstEpoch, Succession.IsNone: true } && !HasMembersOfSettings(genesis)
            ? $"The settings name the members {Describe(settings)}, but the cluster was formed with {Describe(genesis)}. "
                + "It keeps its members."
            : null;

    // The incarnation is random, and builds only one genesis.
    private ulong NewId => (ulong)(self.Incarnation.Number & ulong.MaxValue);

    // An order with other ids fits too. Its sender then refuses the genesis, and says that the settings differ.
    private static bool Fits(Configuration? order, Configuration founders) =>
        order is not null && founders.Everyone.All(node => order.Find(node) is not { } ordered || founders.Names(ordered));

    private Member Alive(Member member) => member.Id == self.Node ? self.Member : heard[member.Id].Member;

    private string? WhyNotNamed(Configuration theirs, Member from) =>
        theirs.Find(self.Node) is not { } known ? text.NoMember(theirs, from)
        : known != self.Member ? text.OtherIncarnation(known, from)
        : null;

    private IEnumerable<NodeId> Others(Configuration configuration) => configuration.Everyone.Where(node => node != self.Node);

    private bool HasMembersOfSettings(Configuration genesis) =>
        genesis.Everyone.SequenceEqual(settings.Everyone)
        && genesis.Voters.Length == settings.Voters.Length
        && genesis.Rule == settings.Rule;
}
