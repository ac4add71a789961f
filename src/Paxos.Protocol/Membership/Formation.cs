using static Paxos.Protocol.Membership.RefusalText;

namespace Paxos.Protocol.Membership;

internal enum FormationState
{
    /// <summary>The members are finding each other for the first time.</summary>
    Forming,

    /// <summary>All members hold the same genesis, so the node takes part.</summary>
    Open,

    /// <summary>The node takes no part until it is restarted. <see cref="Formation.Reason"/> says why.</summary>
    Refused,
}

/// <summary>Evidence of lost records: the witness has an open genesis that this node has once held durably, but lacks.</summary>
internal sealed record ForgottenGenesis(Member Witness);

/// <summary>
/// Decides whether this node takes part, from its journal and from the <see cref="Hello"/> of each other node. <see cref="Founding"/> forms
/// a new cluster, <see cref="KnownMembers"/> follows joining and removal, and <see cref="JournalWitness"/> detects old disks.
/// </summary>
/// <remarks>
/// Unlike a role, this class changes its state only when a write is durable, because other nodes must not see what a crash could undo.
/// </remarks>
internal sealed class Formation
{
    private readonly Identity self;
    private readonly RefusalText text;
    private readonly bool isFormed;
    private readonly bool joins;
    private readonly Founding founding;
    private readonly KnownMembers members;
    private readonly JournalWitness witness;

    // Nodes that are not members, but can be added.
    private readonly Dictionary<NodeId, Member> strangers = [];
    private bool isBorn;
    private bool isOpen;
    private bool isWriting;

    /// <param name="isFormed">True if the data directory says that the journal must contain <see cref="Born"/>.</param>
    /// <param name="joins">True if an existing cluster is to add this node.</param>
    public Formation(
        Identity self,
        bool isFormed,
        IEnumerable<NodeId> voters,
        IEnumerable<NodeId> learners,
        QuorumRule? rule = null,
        bool joins = false,
        ulong process = 0,
        ulong began = 0,
        Succession succession = default,
        ulong inheritedId = 0)
    {
        this.self = self;
        this.isFormed = isFormed;
        text = new RefusalText(self);
        var named = new Configuration(
            0, voters.Select(id => new Member(id, default)), learners.Select(id => new Member(id, default)), rule);
        founding = new Founding(self, named, succession, inheritedId);
        members = new KnownMembers(self.Member);
        witness = new JournalWitness(self, process, began);
        this.joins = joins || !founding.IsFounder(self.Node);
    }

    /// <summary>The newest <see cref="Log.LogRules"/> that this process supports.</summary>
    public ulong Rules { get; init; }

    /// <summary>Null: the settings alone say whether this node founds a cluster or joins one.</summary>
    public ClusterSearch? Search { get; init; }

    /// <summary>For the advice to the operator: true if the node joins again by itself after it was replaced.</summary>
    public bool Rejoins { get; init; }

    private bool Joins => joins || Search?.Existing is not null;

    /// <inheritdoc cref="Founding.HasStandingOrder"/>
    public bool HasStandingOrder { get => founding.HasStandingOrder; set => founding.HasStandingOrder = value; }

    /// <summary>The host sets this when the members of a living cluster have had the time to reach this node.</summary>
    public bool HasAskedEveryone { get; set; }

    /// <summary>True if the founders need no further order.</summary>
    public bool IsOrdered => founding.IsOrdered || founding.HasBegunElsewhere;

    public bool HasHeardAllFounders => founding.HasHeardAll;

    // A standing order without auto-join is for data that may be lost, so it does not wait for a living cluster.
    private bool MayFound => !joins && Search?.MayFound != false && (HasAskedEveryone || (HasStandingOrder && Search is null));

    private bool MayOrder => isBorn && Genesis is null && Reason is null && MayFound;

    /// <inheritdoc cref="KnownMembers.Genesis"/>
    public Configuration? Genesis => members.Genesis;

    /// <inheritdoc cref="KnownMembers.Current"/>
    public Configuration? Current => members.Current;

    /// <inheritdoc cref="KnownMembers.Newest"/>
    public Configuration? Newest => members.Newest;

    /// <inheritdoc cref="KnownMembers.Listened"/>
    public IEnumerable<Member> Listened => members.Listened;

    /// <inheritdoc cref="KnownMembers.IsEvicted"/>
    public bool IsEvicted => members.IsEvicted;

    public bool WaitsToBeAdded => Joins && Genesis is null && Reason is null;

    /// <summary>Returns the node that said Hello with this name but is not the member, or null.</summary>
    public Member? Stranger(NodeId node) => strangers.TryGetValue(node, out var member) ? member : null;

    public FormationState State =>
        Reason is not null ? FormationState.Refused : isOpen ? FormationState.Open : FormationState.Forming;

    public string? Reason { get; private set; }

    /// <summary>The evidence for which the node was refused as an old copy, or null.</summary>
    public Shortfall? Shortfall { get; private set; }

    /// <summary>
    /// Returns the <see cref="Reason"/> for a shortfall. The host words it, together with all other kinds of lost records.
    /// </summary>
    public Func<Shortfall, string> Explain { get; init; } = shortfall => shortfall.ToString();

    /// <summary>The evidence for which the node was refused as a copy from before the genesis, or null.</summary>
    public ForgottenGenesis? Forgotten { get; private set; }

    /// <summary>Returns the <see cref="Reason"/> for a forgotten genesis. The host words it, as for <see cref="Explain"/>.</summary>
    public Func<ForgottenGenesis, string> ExplainForgotten { get; init; } = forgotten => forgotten.ToString();

    /// <summary>True if the node refuses its journal unless that belongs to a cluster of one.</summary>
    public bool MustBeAlone { get; init; }

    /// <summary>True if the node was refused because it was removed or replaced, or because its cluster has a successor.</summary>
    public bool IsOut { get; private set; }

    /// <summary>The nodes that get a Hello. Nodes that are not members get one too, so that they learn that they are not members.</summary>
    public IEnumerable<NodeId> Peers =>
        founding.Settings.Everyone.Union((Genesis ?? members.Shown)?.Everyone ?? []).Union(Listened.Select(member => member.Id))
            .Union(witness.Peers)
            .Union(IsEvicted ? Newest!.Everyone : [])
            .Where(node => node != self.Node);

    public IEnumerable<NodeId> WaitingFor => State != FormationState.Forming || WaitsToBeAdded ? [] : founding.WaitingFor(Genesis);

    /// <inheritdoc cref="Founding.DifferenceTo"/>
    public string? Difference => founding.DifferenceTo(Genesis);

    /// <summary>
    /// Returns true if this node handles the messages of the sender's roles. The sender must have said Hello, because only a Hello can
    /// reveal that this node's data directory is an old copy.
    /// </summary>
    public bool TakesPartWith(Member sender) =>
        State == FormationState.Open
        && Listened.Contains(sender)
        && (sender == self.Member || witness.HasHeard(sender));

    // A member has answered after this node began to write a genesis. That genesis must not open.
    private bool IsFoundingInVain => !isOpen && Genesis is { Epoch: Configuration.FirstEpoch } && Search?.Existing is not null;

    /// <summary>
    /// Returns the event to write now, or null. There is no other event until <see cref="Recover"/> is called with this one.
    /// </summary>
    public Event? Next()
    {
        if (isWriting || Reason is not null)
            return null;
        if (!isBorn && isFormed)
        {
            Refuse(text.JournalLost());
            return null;
        }
        if (MustBeAlone && (Newest is null || Newest.Everyone.Length > 1))
        {
            Refuse(RefusalText.NotSingle(Newest));
            return null;
        }
        if (IsFoundingInVain)
        {
            Refuse(text.FoundedInVain(Search!.Existing!));
            return null;
        }
        Event? next = null;
        if (!isBorn)
            next = new Born(self);
        else if (Genesis is null)
            next = (members.Offered ?? (MayFound ? founding.Build(Rules) : null)) is { } genesis ? new GenesisAgreed(genesis) : null;
        else if (!isOpen)
            next = founding.MayOpen(Genesis) ? new Opened() : null;
        else if (members.Unwritten is { } newest)
            next = new ConfigurationKnown(newest);
        Assertion.Holds(
            next is not GenesisAgreed agreed || agreed.Genesis.Names(self.Member),
            Assertion.OneCluster,
            "A node adopts a genesis that does not name its incarnation.");
        Assertion.Holds(
            next is not ConfigurationKnown known || known.Configuration.Names(self.Member),
            Assertion.OneCluster,
            "A node records a configuration as its own that does not name its incarnation.");
        isWriting = next is not null;
        return next;
    }

    /// <summary>
    /// Orders the founding with the founders' present data directories. Returns false, and keeps nothing, if it is too early or too late.
    /// </summary>
    /// <param name="answers">Returns true if the founder has been heard recently.</param>
    public bool TakeOrder(Predicate<Member> answers) => MayOrder && founding.TakeOrder(answers);

    public void Recover(Event @event)
    {
        isWriting = false;
        switch (@event)
        {
            case Born e when e.Identity != self:
                Refuse(text.JournalOfAnother(e.Identity));
                break;
            case Born:
                isBorn = true;
                break;
            case GenesisAgreed e:
                members.Genesis = e.Genesis;
                break;
            case Opened:
                isOpen = true;
                break;
            case ConfigurationKnown e:
                members.OnWritten(e.Configuration);
                break;
        }
    }

    /// <param name="journal">The number of events that this node has ever durably written, or 0 if they are not counted.</param>
    public Hello? HelloTo(NodeId peer, ulong journal)
    {
        // A node that refuses is silent, so the others treat it as dead. But if two geneses exist, the other side must find out too.
        var isSilent = !isBorn || IsFoundingInVain || (Reason is not null && (Genesis is null || isOpen));
        return isSilent ? null : Introduce(peer, journal);
    }

    /// <summary>Returns the Hello even if this node is silent.</summary>
    public Hello Introduce(NodeId peer, ulong journal) =>
        new(Genesis, isOpen, journal, witness.Of(peer), members.Later, witness.Process, witness.Began)
        {
            Rules = Rules,
            IsApplicant = Genesis is null ? Search?.MayApply == true : IsEvicted,
            Order = MayOrder ? founding.Order : null,
        };

    /// <inheritdoc cref="KnownMembers.Adopt"/>
    public void Adopt(params IReadOnlyList<Configuration> configurations) => members.Adopt(configurations);

    /// <summary>Returns true if neither the cluster nor a group of this node needs the peer any more.</summary>
    /// <remarks>Founders that may return empty are never let go, because a Hello keeps them from founding a second cluster.</remarks>
    public bool IsLetGo(NodeId peer) =>
        State == FormationState.Open && !IsEvicted && Listened.All(member => member.Id != peer)
        && (Search is null || !founding.IsFounder(peer));

    /// <inheritdoc cref="KnownMembers.OpenEpochFor"/>
    public uint OpenEpochFor(NodeId peer, uint openEpoch) => members.OpenEpochFor(peer, openEpoch);

    /// <summary>
    /// Returns true if the sender belongs to an earlier cluster of the same name, which a restore or a recovery has replaced. Nothing that it
    /// says applies to this cluster.
    /// </summary>
    public bool IsOfEarlierCluster(Hello hello)
    {
        if (hello.Newest is not { } theirs || (Current ?? members.Shown) is not { } own)
            return false;
        if (theirs.Succession != own.Succession)
            return own.Lineage.Succeeds(theirs.Lineage);
        // Earlier versions restored a cluster without a succession. Its only founder tells another cluster by its genesis.
        return isOpen && hello.IsOpen && !theirs.IsOfClusterAfter(own) && !own.IsOfClusterAfter(theirs)
            && Genesis is { Epoch: Configuration.FirstEpoch, Everyone.Length: 1 }
            && hello.Genesis is { Epoch: Configuration.FirstEpoch } other && !other.Equals(Genesis);
    }

    /// <summary>Returns true if the sender belongs to a cluster that has replaced this node's cluster.</summary>
    public bool IsOfLaterCluster(Hello hello) => hello.IsOpen && Current is { } own && hello.Newest?.Lineage.Succeeds(own.Lineage) == true;

    /// <summary>Returns why this node ignores the sender if that belongs to another cluster of the same name, or else null.</summary>
    public string? WhyUnrelated(Member from, Hello hello) => isOpen && IsUnrelated(hello) ? text.OfOtherCluster(from) : null;

    private bool IsUnrelated(Hello hello) => Current is { } own && hello.Newest?.IsUnrelatedTo(own) == true;

    /// <summary>Lets the <see cref="Search"/> see a Hello. The host also calls this for senders that it ignores because of their settings.</summary>
    public void LookForCluster(Member from, Hello hello)
    {
        if (Genesis is null || (!isOpen && IsUnrelated(hello)))
            Search?.Hear(from, hello);
    }

    /// <summary>Handles a Hello. Returns null, or the reason why this node ignores the sender.</summary>
    /// <param name="openEpoch">What <see cref="OpenEpochFor"/> returned at the sender.</param>
    public string? On(Member from, Hello hello, ulong journal, uint openEpoch = uint.MaxValue)
    {
        LookForCluster(from, hello);
        if (WhyUnrelated(from, hello) is { } unrelated)
            return unrelated;
        if (IsOfEarlierCluster(hello))
            return text.OfEarlierCluster(from);
        if (IsOfLaterCluster(hello))
        {
            IsOut = true;
            Refuse(text.LeftBehind(hello.Newest!, Rejoins));
            return null;
        }
        // The node ignores its own removal while the sender still needs its decisions or its vote.
        if (hello.Newest is { } newer && newer.VoterEpoch > Math.Max(openEpoch, 1) && !newer.Names(self.Member))
        {
            if (isOpen && newer.Names(from))
                members.Learn(newer);
            hello = hello with { Genesis = null, Current = null };
        }
        if (!isBorn || Reason is not null)
            return null;
        if (from.Id == self.Node)
            return $"Another process uses this node's name: {Name(from)}. This one is {Name(self.Member)}. Give each node its own name.";
        return Genesis is null ? OnBeforeGenesis(from, hello, journal) : OnSinceGenesis(from, hello, journal, Genesis);
    }

    /// <summary>Keeps the first reason, because later ones are often only consequences. Null changes nothing.</summary>
    public void Refuse(string? reason) => Reason ??= reason;

    private string? OnBeforeGenesis(Member from, Hello hello, ulong journal)
    {
        var isExpected = founding.IsFounder(from.Id);
        if (Joins && hello.Newest is { } current)
        {
            // Founders and voters have held a genesis durably, so this data directory is an old copy.
            if (Search is not null && hello.IsOpen && (current.Epoch == Configuration.FirstEpoch ? current.Names(self.Member) : current.Voters.Contains(self.Member)))
                OnGenesisForgotten(from);
            if (hello.IsOpen && current.Names(from))
                members.OnShown(current);
            Note(from, hello, journal);
            return null;
        }
        // Other empty nodes are no mistake here. A genesis without this node may have opened elsewhere, and then this node will join.
        if (Search is not null && hello.Genesis?.Names(self.Member) != true)
        {
            if (isExpected)
                Note(from, hello, journal);
            return null;
        }
        if (hello.Genesis is { } theirs && theirs.Find(from.Id) == from && (isExpected || theirs.Find(self.Node) is not null))
            Consider(theirs, from, hello.IsOpen);
        else if (hello.Genesis is not null || !isExpected)
            return $"Node {Name(from)} is not one of the members {Describe(founding.Settings)}.";
        Note(from, hello, journal);
        return null;
    }

    private void Consider(Configuration theirs, Member from, bool open)
    {
        // An open genesis names this incarnation, so this node once held it durably. The journal has lost it.
        if (open && theirs.Find(self.Node) == self.Member)
            OnGenesisForgotten(from);
        else
            Refuse(founding.WhyNotAdopted(theirs, from, Rules));
        if (Reason is null && MayFound)
            members.Offered = theirs;
    }

    private void OnGenesisForgotten(Member from)
    {
        Forgotten = new ForgottenGenesis(from);
        Refuse(ExplainForgotten(Forgotten));
    }

    private string? OnSinceGenesis(Member from, Hello hello, ulong journal, Configuration genesis)
    {
        founding.LookForOpening(genesis, hello);
        if (isOpen && hello.Newest is { } newer && newer.Names(from) && members.Hear(newer, from))
        {
            IsOut = true;
            Refuse(
                newer.IsOfClusterAfter(Current!) ? text.LeftBehind(newer, rejoins: false)
                : newer.FindOrEvicted(self.Node) is { } replacement ? text.Replaced(replacement, newer, Rejoins)
                : text.Removed(newer));
            return null;
        }
        var known = Listened.FirstOrDefault(member => member.Id == from.Id);
        if (known == default)
        {
            strangers[from.Id] = from;
            return $"Node {Name(from)} is not one of the members {Describe(Current!)}. " + (hello.Genesis is null
                ? "To add it, run 'paxos members add'. If it was started without --join, first start it with --join and a new, empty data "
                    + "directory, and keep the old one."
                : "It has been a member. If it was removed, stop its process.");
        }
        if (known != from)
        {
            strangers[from.Id] = from;
            return $"Node {from.Id} has the incarnation {from.Incarnation}, but the member of this name has the incarnation "
                + $"{known.Incarnation}. The data directory of the node is new, or belongs to another node. Start the node with its old "
                + "data directory. If that is lost and a majority of the other voters serves, start it with a new, empty one and --join, "
                + "and run 'paxos members replace'.";
        }
        Note(from, hello, journal);
        if (!isOpen)
            Refuse(founding.Compare(genesis, from, hello));
        return null;
    }

    private void Note(Member from, Hello hello, ulong journal)
    {
        founding.Hear(from, hello);
        if ((Shortfall = witness.Hear(from, hello, journal)) is not null)
            Refuse(Explain(Shortfall));
    }
}
