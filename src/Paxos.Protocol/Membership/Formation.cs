using static Paxos.Protocol.RefusalText;

namespace Paxos.Protocol;

internal enum FormationState
{
    /// <summary>The members are finding each other for the first time.</summary>
    Forming,

    /// <summary>All members hold the same genesis, so the node takes part.</summary>
    Open,

    /// <summary>The node takes no part until it is restarted. <see cref="Formation.Reason"/> says why.</summary>
    Refused,
}

/// <summary>
/// Forms the cluster at its first start, and later stops a node that has forgotten its promises. The nodes exchange their incarnations with
/// <see cref="Hello"/>. The first voter builds the genesis, which is the first configuration, and the others adopt it. A node takes part
/// when all members durably hold the genesis.
/// </summary>
/// <remarks>
/// <para>
/// Two different geneses never both open, unless all data directories of the first one were replaced. An incarnation writes its genesis to
/// disk before it tells other nodes, and never adopts another one. A genesis opens only when every incarnation in it has told the others.
/// So two open geneses have no incarnation in common. The proof assumes one list of members, so a node adopts only a genesis with the
/// members of its settings.
/// </para>
/// <para>
/// A data directory that was restored from a copy has the right incarnation and an old journal. So the peers remember in memory how many
/// events the journal had, and the node refuses to take part if its process began with fewer.
/// </para>
/// <para>
/// Unlike a role, this class changes its state only when a write is durable, because other nodes must not see what a crash could undo.
/// </para>
/// </remarks>
internal sealed class Formation
{
    private readonly Identity self;
    private readonly RefusalText text;
    private readonly bool isFormed;
    private readonly bool joins;
    private readonly ulong process;
    private readonly ulong began;
    private readonly Func<ulong, ulong>? beganAsCountedBy;
    private readonly Succession succession;

    // The members that the settings name. Their incarnations are unknown.
    private readonly Configuration settings;

    private readonly Dictionary<NodeId, Heard> heard = [];

    // The log rules in the last Hello of each node.
    private readonly Dictionary<NodeId, ulong> supported = [];

    // The members that hold this node's genesis.
    private readonly HashSet<NodeId> holders = [];
    private Configuration? offered;

    // The newest configuration that names this node, if it is not the genesis, and the newest epoch in the journal.
    private Configuration? newest;
    private uint written;

    private IReadOnlyList<Configuration> inForce = [];

    // The newest configuration that does not name this node.
    private Configuration? newestWithout;

    // The newest configuration that a member has shown while this node waits to be added.
    private Configuration? shown;

    // Nodes that are not members, but can be added.
    private readonly Dictionary<NodeId, Member> strangers = [];

    // The voters that have shown a configuration without this node.
    private readonly HashSet<NodeId> removedBy = [];
    private bool isOpenElsewhere;
    private bool isBorn;
    private bool isOpen;
    private bool isWriting;

    /// <param name="isFormed">True if the data directory says that the journal must contain <see cref="Born"/>.</param>
    /// <param name="joins">True if an existing cluster is to add this node.</param>
    /// <param name="process">Identifies the process. Each start has another number.</param>
    /// <param name="began">The number of events in the journal when the process started, or 0 if they are not counted.</param>
    /// <param name="beganAsCountedBy">Returns <paramref name="began"/> as an earlier process, of another version, would count it.</param>
    /// <param name="succession">For the genesis of a cluster that begins with the data of another one.</param>
    public Formation(
        Identity self,
        bool isFormed,
        IEnumerable<NodeId> voters,
        IEnumerable<NodeId> learners,
        QuorumRule? rule = null,
        bool joins = false,
        ulong process = 0,
        ulong began = 0,
        Func<ulong, ulong>? beganAsCountedBy = null,
        Succession succession = default)
    {
        this.process = process;
        this.began = began;
        this.beganAsCountedBy = beganAsCountedBy;
        this.succession = succession;
        this.self = self;
        this.isFormed = isFormed;
        text = new RefusalText(self);
        settings = new Configuration(0, voters.Select(id => new Member(id, default)), learners.Select(id => new Member(id, default)), rule);
        this.joins = joins || !settings.Everyone.Contains(self.Node);
    }

    /// <summary>The newest <see cref="Log.LogRules"/> that this process supports.</summary>
    public ulong Rules { get; init; }

    /// <summary>Null: the settings alone say whether this node founds a cluster or joins one.</summary>
    public ClusterSearch? Search { get; init; }

    /// <summary>True if self-healing has removed this node. The node keeps its data, and asks to be added again.</summary>
    public bool IsEvicted => Newest?.Healing.Evicted.Contains(self.Member) == true;

    private bool Joins => joins || Search?.Existing is not null;

    private bool MayFound => !joins && Search?.MayFound != false;

    /// <summary>The first configuration that this node has adopted. Its epoch is above 1 if the node joined later.</summary>
    public Configuration? Genesis { get; private set; }

    /// <summary>The newest known configuration that names this node.</summary>
    public Configuration? Current => newest ?? Genesis;

    /// <summary>The newest known configuration, even if it does not name this node.</summary>
    public Configuration? Newest => newestWithout is { } without && without.Epoch > Current!.Epoch ? without : Current;

    /// <summary>
    /// The members of the newest configuration, and of those that a group of this node still has in force. A group that lags needs them.
    /// </summary>
    public IEnumerable<Member> Listened => Current is not { } current
        ? []
        : InForce.Append(current)
            .OrderByDescending(configuration => configuration.Epoch)
            .SelectMany(configuration => configuration.Voters.Concat(configuration.Learners))
            .DistinctBy(member => member.Id);

    private IReadOnlyList<Configuration> InForce => inForce.Count > 0 ? inForce : [Genesis!];

    public bool WaitsToBeAdded => Joins && Genesis is null && Reason is null;

    /// <summary>Returns the node that said Hello with this name but is not the member, or null.</summary>
    public Member? Stranger(NodeId node) => strangers.TryGetValue(node, out var member) ? member : null;

    public FormationState State =>
        Reason is not null ? FormationState.Refused : isOpen ? FormationState.Open : FormationState.Forming;

    public string? Reason { get; private set; }

    /// <summary>The nodes that get a Hello. Nodes that are not members get one too, so that they learn that they are not members.</summary>
    public IEnumerable<NodeId> Peers =>
        settings.Everyone.Union(Genesis?.Everyone ?? shown?.Everyone ?? []).Union(Listened.Select(member => member.Id)).Union(heard.Keys)
            .Union(IsEvicted ? Newest!.Everyone : [])
            .Where(node => node != self.Node);

    public IEnumerable<NodeId> WaitingFor
    {
        get
        {
            if (State != FormationState.Forming || WaitsToBeAdded)
                return [];
            if (Genesis is not null)
                return Others(Genesis).Where(node => !holders.Contains(node));
            var silent = Others(settings).Where(node => !heard.ContainsKey(node)).ToArray();
            return silent.Length > 0 ? silent : Others(settings).Take(1);
        }
    }

    /// <summary>A warning for the log if the settings name other members than the genesis, or null.</summary>
    public string? Difference => Genesis is null || Genesis.Epoch > 1 || !Genesis.Succession.IsNone || HasMembersOfSettings(Genesis)
        ? null
        : $"The settings name the members {Describe(settings)}, but the cluster was formed with {Describe(Genesis)}. It keeps its members.";

    /// <summary>
    /// Returns true if this node handles the messages of the sender's roles. The sender must have said Hello, because only a Hello can
    /// reveal that this node's data directory is an old copy.
    /// </summary>
    public bool TakesPartWith(Member sender) =>
        State == FormationState.Open
        && Listened.Contains(sender)
        && (sender == self.Member || (heard.TryGetValue(sender.Id, out var last) && last.Incarnation == sender.Incarnation));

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
        if (IsFoundingInVain)
        {
            Refuse(text.FoundedInVain(Search!.Existing!));
            return null;
        }
        Event? next = null;
        if (!isBorn)
            next = new Born(self);
        else if (Genesis is null)
            next = (offered ?? Build()) is { } genesis ? new GenesisAgreed(genesis) : null;
        else if (!isOpen)
            next = Genesis.Epoch > 1 || isOpenElsewhere || Others(Genesis).All(holders.Contains) ? new Opened() : null;
        else if (newest is not null && newest.Epoch > written)
            next = new ConfigurationKnown(newest);
        isWriting = next is not null;
        return next;
    }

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
                Genesis = e.Genesis;
                break;
            case Opened:
                isOpen = true;
                break;
            case ConfigurationKnown e:
                written = Math.Max(written, e.Configuration.Epoch);
                if (e.Configuration.Epoch > Current!.Epoch)
                    newest = e.Configuration;
                break;
        }
    }

    /// <param name="journal">The number of events that this node has ever durably written, or 0 if they are not counted.</param>
    public Hello? HelloTo(NodeId peer, ulong journal)
    {
        // A node that refuses is silent, so the others treat it as dead. But if two geneses exist, the other side must find out too.
        var isSilent = !isBorn || IsFoundingInVain || (Reason is not null && (Genesis is null || isOpen));
        return isSilent
            ? null
            : new Hello(Genesis, isOpen, journal, heard.TryGetValue(peer, out var last) ? last : null, newest, process, began)
            {
                Rules = Rules,
                IsApplicant = Genesis is null ? Search?.MayApply == true : IsEvicted,
            };
    }

    /// <summary>Sets the configurations that the groups of this node have in force, the oldest first.</summary>
    public void Adopt(params IReadOnlyList<Configuration> configurations)
    {
        inForce = configurations;
        var latest = configurations[^1];
        if (Current is null || latest.Epoch <= Current.Epoch)
            return;
        if (latest.Names(self.Member))
            LearnOfMembership(latest);
        else
            LearnOfRemoval(latest);
    }

    /// <summary>Returns true if neither the cluster nor a group of this node needs the peer any more.</summary>
    /// <remarks>Founders that may return empty are never let go, because a Hello keeps them from founding a second cluster.</remarks>
    public bool IsLetGo(NodeId peer) =>
        State == FormationState.Open && !IsEvicted && Listened.All(member => member.Id != peer) && (Search is null || !settings.Everyone.Contains(peer));

    /// <summary>
    /// Returns the epoch to send with a <see cref="Hello"/>. While a group still counts the vote of a removed node, that node gets an older
    /// epoch, so that it does not stop yet.
    /// </summary>
    public uint OpenEpochFor(NodeId peer, uint openEpoch) =>
        Current is null || Current.Find(peer) is not null ? openEpoch : Math.Min(openEpoch, InForce[0].VoterEpoch);

    /// <summary>
    /// Returns true if the sender belongs to an earlier cluster of the same name, which a restore or a recovery has replaced. Nothing that it
    /// says applies to this cluster.
    /// </summary>
    public bool IsOfEarlierCluster(Hello hello)
    {
        if ((hello.Current ?? hello.Genesis) is not { } theirs || (Current ?? shown) is not { } own)
            return false;
        if (theirs.Succession != own.Succession)
            return theirs.Succession.Floor < own.Succession.Floor;
        // Earlier versions restored a cluster without a succession. Its only founder tells another cluster by its genesis.
        return isOpen && hello.IsOpen && !theirs.IsOfClusterAfter(own) && !own.IsOfClusterAfter(theirs)
            && Genesis is { Epoch: Configuration.FirstEpoch, Everyone.Length: 1 }
            && hello.Genesis is { Epoch: Configuration.FirstEpoch } other && !other.Equals(Genesis);
    }

    /// <summary>Returns true if the sender belongs to a cluster that has replaced this node's cluster.</summary>
    public bool IsOfLaterCluster(Hello hello) => hello.IsOpen && Current is { } own && hello.Succession.Floor > own.Succession.Floor;

    /// <summary>Returns why this node ignores the sender if that belongs to another cluster of the same name, or else null.</summary>
    public string? WhyUnrelated(Member from, Hello hello) => isOpen && IsUnrelated(hello) ? text.OfOtherCluster(from) : null;

    private bool IsUnrelated(Hello hello) => Current is { } own && (hello.Current ?? hello.Genesis)?.IsUnrelatedTo(own) == true;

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
            Refuse(text.LeftBehind((hello.Current ?? hello.Genesis)!));
            return null;
        }
        // The node ignores its own removal while the sender still needs its decisions or its vote.
        if ((hello.Current ?? hello.Genesis) is { } newer && newer.VoterEpoch > Math.Max(openEpoch, 1) && !newer.Names(self.Member))
        {
            if (isOpen && newer.Names(from) && newer.Epoch > Current!.Epoch)
                LearnOfRemoval(newer);
            hello = hello with { Genesis = null, Current = null };
        }
        if (!isBorn || Reason is not null)
            return null;
        if (from.Id == self.Node)
            return $"Another process uses this node's name: {Name(from)}. This one is {Name(self.Member)}. Give each node its own name.";
        return Genesis is null ? OnBeforeGenesis(from, hello, journal) : OnSinceGenesis(from, hello, journal, Genesis);
    }

    private string? OnBeforeGenesis(Member from, Hello hello, ulong journal)
    {
        var isExpected = settings.Everyone.Contains(from.Id);
        if (Joins && (hello.Current ?? hello.Genesis) is { } current)
        {
            // Founders and voters have held a genesis durably, so this data directory is an old copy.
            if (Search is not null && hello.IsOpen && (current.Epoch == Configuration.FirstEpoch ? current.Names(self.Member) : current.Voters.Contains(self.Member)))
                Refuse(text.GenesisForgotten(from));
            // The cluster has added this node.
            if (hello.IsOpen && current.Names(from) && current.Names(self.Member) && current.Epoch > (offered?.Epoch ?? 0))
                offered = current;
            if (hello.IsOpen && current.Names(from) && (current.Epoch > (shown?.Epoch ?? 0) || current.Succession != shown?.Succession))
                shown = current;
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
            return $"Node {Name(from)} is not one of the members {Describe(settings)}.";
        Note(from, hello, journal);
        return null;
    }

    private void Consider(Configuration theirs, Member from, bool open)
    {
        if (theirs.Find(self.Node) is not { } known)
            Refuse(text.NoMember(theirs, from));
        else if (known != self.Member)
            Refuse(text.OtherIncarnation(known, from));
        else if (open)
        {
            // An open genesis names this incarnation, so this node once held it durably. The journal has lost it.
            Refuse(text.GenesisForgotten(from));
        }
        else if (!HasMembersOfSettings(theirs))
        {
            Refuse(text.SettingsDiffer(settings, theirs, from));
        }
        else if (theirs.FirstRules > Rules)
        {
            // This node announced newer rules, and was then restarted with an older version or a lower setting.
            Refuse(text.RulesAreNewer(theirs.FirstRules, Rules));
        }
        else if (MayFound)
        {
            offered = theirs;
        }
    }

    private string? OnSinceGenesis(Member from, Hello hello, ulong journal, Configuration genesis)
    {
        // The other founders may all have been replaced while this node was down.
        isOpenElsewhere |= hello.IsOpen && genesis.ClusterId != 0 && hello.Genesis?.ClusterId == genesis.ClusterId;
        if (isOpen && (hello.Current ?? hello.Genesis) is { } newer && newer.Epoch > Current!.Epoch && newer.Names(from))
            Hear(newer, from);
        if (Reason is not null)
            return null;
        var known = Listened.FirstOrDefault(member => member.Id == from.Id);
        if (known == default)
        {
            strangers[from.Id] = from;
            return $"Node {Name(from)} is not one of the members {Describe(Current!)}. To add it, start it with an empty data directory "
                + "and --join, and run 'paxos members add'.";
        }
        if (known != from)
        {
            strangers[from.Id] = from;
            return $"Node {from.Id} has the incarnation {from.Incarnation}, but the member of this name has the incarnation "
                + $"{known.Incarnation}. The data directory of the node is new, or belongs to another node. Start the node with its old "
                + "data directory. If that is lost, start it with an empty one and --join, and run 'paxos members replace'.";
        }
        Note(from, hello, journal);
        // The genesis of a node that joined later says nothing about how the cluster was formed.
        if (isOpen || genesis.Epoch > 1 || hello.Genesis is not { Epoch: 1 } theirs)
            return null;
        if (theirs.Equals(genesis))
        {
            holders.Add(from.Id);
            isOpenElsewhere |= hello.IsOpen;
        }
        // The peer holds another genesis for ever, so this node's genesis, which names the peer, can never open.
        else if (theirs.Find(self.Node) is not { } me)
        {
            Refuse(text.NoMember(theirs, from));
        }
        else if (me != self.Member)
        {
            Refuse(text.OtherIncarnation(me, from));
        }
        else
        {
            Refuse(text.TwoGeneses(genesis, theirs, from));
        }
        return null;
    }

    // The log of a node that lags may not name the new members yet, but the node must hear them.
    private void Hear(Configuration newer, Member from)
    {
        if (newer.Names(self.Member))
        {
            LearnOfMembership(newer);
            return;
        }
        LearnOfRemoval(newer);
        if (IsEvicted)
            return;
        if (newer.IndexOfVoter(from.Id) >= 0)
            removedBy.Add(from.Id);
        if (newer.Voters.Count(voter => removedBy.Contains(voter.Id)) <= newer.Voters.Length / 2)
            return;
        Refuse(
            newer.IsOfClusterAfter(Current!) ? text.LeftBehind(newer)
            : newer.Find(self.Node) is { } known ? text.Replaced(known, newer)
            : text.Removed(newer));
    }

    private void LearnOfMembership(Configuration newer)
    {
        newest = newer;
        removedBy.Clear();
    }

    private void LearnOfRemoval(Configuration newer)
    {
        if (newer.Epoch > (newestWithout?.Epoch ?? 0))
            newestWithout = newer;
    }

    private void Note(Member from, Hello hello, ulong journal)
    {
        supported[from.Id] = hello.Rules;
        var isKnown = heard.TryGetValue(from.Id, out var last) && last.Incarnation == from.Incarnation;
        // Another process that began with fewer events runs on an old copy of the disk, or its Hello is late.
        if (!isKnown || hello.Process == last.Process || hello.Began >= last.Journal)
            heard[from.Id] = new Heard(from.Incarnation, isKnown ? Math.Max(last.Journal, hello.Journal) : hello.Journal, hello.Process);
        if (hello.Heard is not { } mine || mine.Incarnation != self.Incarnation)
            return;
        // If the peer heard the number from an earlier process, this process must have begun with at least that many events.
        var has = mine.Process == process ? journal : beganAsCountedBy?.Invoke(mine.Process) ?? began;
        if (mine.Journal > has)
            Refuse(text.RestoredCopy(mine.Journal, has, from));
    }

    // Only the first voter builds a genesis, so two geneses are rare even if data directories are deleted while the cluster forms.
    private Configuration? Build()
    {
        if (!MayFound || settings.Voters[0].Id != self.Node || !Others(settings).All(heard.ContainsKey))
            return null;
        var rules = Others(settings).Select(node => supported[node]).Append(Rules).Min();
        return new Configuration(Configuration.FirstEpoch, settings.Voters.Select(Alive), settings.Learners.Select(Alive), settings.Rule)
        {
            Succession = succession,
            // A restored or recovered cluster sets its rules in the entry of its succession.
            FirstRules = succession.IsNone && rules >= Configuration.LowestFirstRules ? rules : 0,
            // The incarnation is random, and builds only one genesis.
            ClusterId = succession.IsNone && rules >= Configuration.LowestHealingRules ? (ulong)(self.Incarnation.Number & ulong.MaxValue) : 0,
            HasStore = rules >= Configuration.LowestStoreRules,
        };

        Member Alive(Member member) => member.Id == self.Node ? self.Member : new Member(member.Id, heard[member.Id].Incarnation);
    }

    // The first reason is kept, because later ones are often only consequences.
    private void Refuse(string reason) => Reason ??= reason;

    private IEnumerable<NodeId> Others(Configuration configuration) => configuration.Everyone.Where(node => node != self.Node);

    private bool HasMembersOfSettings(Configuration genesis) =>
        genesis.Everyone.SequenceEqual(settings.Everyone)
        && genesis.Voters.Length == settings.Voters.Length
        && genesis.Rule == settings.Rule;
}
