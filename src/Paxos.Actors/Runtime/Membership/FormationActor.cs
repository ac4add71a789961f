using Akka.Actor;
using Paxos.Actors.Lookups;
using Paxos.Actors.Monitoring;
using Paxos.Actors.Roles;
using Paxos.Actors.Settings;
using Paxos.Actors.State;
using Paxos.Actors.Storage;
using Paxos.Actors.Wire;
using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.Remoting;

namespace Paxos.Actors.Members;

/// <summary>Sends heartbeats, forms the cluster at the first start, and finds out whether this node may take part.</summary>
internal sealed class FormationActor : JournaledActor
{
    private const string AddressesUnsaved =
        "The addresses of the other nodes cannot be written, so a node that moved may not be found after a restart";

    private readonly DataDirectory directory;
    private readonly Formation formation;
    private readonly SortedDictionary<NodeId, string> conflicts = [];
    private readonly PeerAddresses whereabouts;
    private readonly RecentSenders senders;
    private readonly Incumbents incumbents;
    private readonly OwnAddressCheck ownAddress;
    private readonly PeerSearch search;
    private readonly FormationReport report;
    private readonly RejoinWatch rejoin;
    private Formed? told;
    private Membership? membership;
    private bool isBorn;

    // The assumed settings of the last member that was heard before this node became one.
    private Value offeredSettings;

    public FormationActor(NodeContext node, DataDirectory directory)
        : base(node, node.PersistenceId("_", RoleNames.Formation))
    {
        this.directory = directory;
        whereabouts = new PeerAddresses(node, directory.Addresses);
        var members = node.Settings.Members.Values;
        formation = new Formation(
            directory.Identity,
            directory.IsFormed,
            members.Where(member => member.Roles.HasFlag(NodeRoles.Acceptor)).Select(member => member.Id),
            members.Where(member => !member.Roles.HasFlag(NodeRoles.Acceptor)).Select(member => member.Id),
            joins: node.Settings.Join || directory.HasSeenCluster,
            process: node.Process,
            began: node.Journal.Events.Began,
            beganAsCountedBy: node.Journal.BeganAsCountedBy,
            succession: node.Succession,
            inheritedId: node.InheritedId)
        {
            Explain = shortfall => directory.Losses.Explain(LossOf(shortfall)),
            Rules = node.Settings.NewestLogRules,
            MustBeAlone = node.Settings.IsSingleNode && !SingleNodeMark.IsIn(node.Settings),
            Rejoins = node.Settings is { AutoJoin: true, Healing: not null },
            Search = node.Settings.AutoJoin ? new ClusterSearch(node.Self) : null,
        };
        senders = new RecentSenders(node, formation);
        incumbents = new Incumbents(
            node.Self, node.Settings.Self.Address, (int)Math.Ceiling(node.Settings.SilentAfter / node.Settings.HeartbeatInterval));
        ownAddress = new OwnAddressCheck(node.Settings.AutoJoin && node.Remote is not null ? AddressQuery.Of(Context.System) : null, node.Settings.SilentAfter);
        search = new PeerSearch(node, senders);
        report = new FormationReport(node, formation, search, senders, ownAddress, incumbents);
        rejoin = new RejoinWatch(node, directory, formation);
    }

    private PeerBoard Peers => Node.Board.Peers;

    private Notices Notices => Node.Board.Reported.Notices;

    private StoreWitness Witness => Node.Board.Decisions.Witness;

    private ulong Events => Node.Journal.Events.Current;

    protected override void Recover(Event @event)
    {
        formation.Recover(@event);
        isBorn |= @event is Born;
    }

    protected override void Recovered()
    {
        // The supervisor starts this actor again, which then uses the new count of events.
        if (Node.Journal.CountLate())
        {
            Context.Stop(Self);
            return;
        }
        directory.Losses.Recall(Node.Journal.Events.Began);
        Timers.StartPeriodicTimer(Beat.Instance, Beat.Instance, TimeSpan.Zero, Node.Settings.HeartbeatInterval);
        if (formation.Genesis is { } genesis)
            AssumeSettings(genesis);
        SaveAssumedSettings();
        GoOn();
        // A failed write may have reached the journal.
        if (!IsWriting)
            Notices.Replace(NoticeTopic.UnwrittenMembers, [], Log);
    }

    protected override void Written(Event @event)
    {
        Notices.Replace(NoticeTopic.UnwrittenMembers, [], Log);
        Recover(@event);
        GoOn();
    }

    // This actor now stops, so the other nodes see only that its heartbeats end.
    protected override void OnPersistFailure(Exception cause, object @event, long sequenceNr)
    {
        var text = $"Node {Node.Self.Id} cannot write the members to the journal {JournalName}, and is silent until it can. "
            + Explain(cause);
        Notices.Replace(NoticeTopic.UnwrittenMembers, [new Notice(text) { Level = null }], Log);
        base.OnPersistFailure(cause, @event, sequenceNr);
    }

    protected override void OnCommand(object message)
    {
        switch (message)
        {
            case NodeEnvelope { Message: Heartbeat heartbeat } envelope:
                if (!MaySpeak && heartbeat.SentTo == Node.Settings.Self.Address && formation.Listened.Contains(envelope.From))
                    ownAddress.OnReached();
                if (!MaySpeak)
                    break;
                // This node may have the address that another one had.
                OnHeartbeat(envelope.From, envelope.To.Id == Node.Self.Id ? heartbeat : heartbeat with { IsProbe = true });
                break;
            case Beat:
                OnBeat();
                break;
            case OwnAddressCheck.Answer answer:
                ownAddress.On(answer);
                if (MaySpeak)
                    OnBeat();
                break;
            case Discovered found:
                search.OnDiscovered(found);
                break;
            case GroupsMoved moved:
                formation.Adopt(moved.Configurations);
                GoOn();
                break;
        }
    }

    private void OnBeat()
    {
        senders.ForgetSilent();
        incumbents.OnBeat();
        SaveAssumedSettings();
        Node.Board.Disk.Measure(Log);
        Node.Status.Votes.Observe();
        ownAddress.OnBeat(Self);
        if (MaySpeak)
        {
            whereabouts.Search(formation.Peers, formation.Newest);
            SayHello();
            Probe();
            AskToRejoin();
        }
        report.Publish(Log);
        GoOn();
    }

    private bool MaySpeak => ownAddress.HasPassed && !Node.Settings.IsSingleNode;

    private void Probe()
    {
        if (formation.HelloTo(Node.Self.Id, Events) is not { } hello)
            return;
        // A node with a quorum need not search, because the others look for it.
        var isLost = formation.State != FormationState.Open || !formation.Newest!.HasQuorum(senders.Contains);
        var known = formation.Peers.Select(peer => Peers.RecentOf(peer)?.Address).OfType<string>().Append(Node.Settings.Self.Address);
        // The heartbeats for a silent peer visit its addresses in turn, which is too slow for a founder that has returned empty.
        var founders = Node.Settings.Members.Values
            .Where(founder => formation is { Search: not null, State: FormationState.Open } && founder.Address is not "")
            .Where(founder => founder.Id != Node.Self.Id && !senders.HasOneAt(founder.Address) && !Peers.HasRecentHeartbeat(founder.Id))
            .Where(founder => whereabouts.AddressOf(founder.Id) != founder.Address)
            .Select(founder => founder.Address);
        foreach (var address in search.OnBeat(isLost, Self).Concat(founders).Except(known, StringComparer.OrdinalIgnoreCase))
            SayAt(address, Node.Self.Id, HeartbeatFor(Node.Self.Id, hello) with { IsProbe = true, WantsAnswer = true, OpenEpoch = 0 });
    }

    private void AskToRejoin()
    {
        Save(() => rejoin.OnBeat(Log), "This node cannot set its data aside, so it stays out");
        foreach (var (peer, address) in rejoin.Asked)
        {
            var question = HeartbeatFor(peer, formation.Introduce(peer, Events)) with { WantsAnswer = true };
            // A second spelling of an address would open a second connection.
            var isReached = Peers.LastOf(peer)?.Address == address && question.SentTo is not "";
            SayAt(isReached ? question.SentTo : address, peer, question);
        }
    }

    private void OnHeartbeat(Member from, Heartbeat heartbeat)
    {
        // This node now has the old address of another node, and has received its own heartbeat.
        if (heartbeat.Hello.Process == Node.Process || IsOfCopy(from, heartbeat))
            return;
        formation.LookForCluster(from, heartbeat.Hello);
        if (formation.IsOfEarlierCluster(heartbeat.Hello))
        {
            AnswerEarlierCluster(from, heartbeat);
            return;
        }
        senders.Hear(from, heartbeat);
        // The cluster that has replaced this one may have other settings.
        var isIgnored = formation.WhyUnrelated(from, heartbeat.Hello) is not null || (!formation.IsOfLaterCluster(heartbeat.Hello) && HasOtherSettings(from, heartbeat));
        var isPeer = !isIgnored && HandleHello(from, heartbeat);
        if (!isIgnored)
            rejoin.Hear(from, heartbeat);
        if (formation.HelloTo(from.Id, Events) is not { } hello)
            return;
        // A node that has just started accepts no messages before a heartbeat, so it gets one at once.
        if (isPeer && (heartbeat.WantsAnswer || (!heartbeat.IsProbe && heartbeat.Hello.Heard is null && hello.Heard is not null)))
            Say(from.Id, hello);
        else if (heartbeat.WantsAnswer)
            SayAt(heartbeat.Address, from.Id, HeartbeatFor(from.Id, hello) with { ReachedAt = heartbeat.SentTo });
    }

    private bool IsOfCopy(Member from, Heartbeat heartbeat)
    {
        var isAdmitted = incumbents.Admits(
            new Sighting(from, heartbeat.Hello, heartbeat.Address, heartbeat.Addresses),
            isMember: from != Node.Self && formation.Listened.Contains(from),
            whereabouts.LastAddressOf(from.Id));
        Peers.PublishRivals(incumbents.Rivals);
        return !isAdmitted;
    }

    /// <summary>Returns true if the messages for the sender's id go to the sender from here on.</summary>
    private bool HandleHello(Member from, Heartbeat heartbeat)
    {
        // A probe does not say what its sender remembers of this node. So it must not admit a member, because this disk may be an old copy.
        if (heartbeat.IsProbe && from.Id != Node.Self.Id && formation.Listened.Contains(from))
        {
            if (!Peers.HasRecentHeartbeat(from.Id))
                whereabouts.Hear(from.Id, heartbeat with { ReachedAt = "" });
            return true;
        }
        UpdateSearch();
        // A peer that hosts ZooKeeper has a line more.
        if (formation.Genesis is null && heartbeat.AssumedSettings.Bytes.Length > offeredSettings.Bytes.Length)
            offeredSettings = heartbeat.AssumedSettings;
        var wasRefused = formation.State == FormationState.Refused;
        if (formation.On(from, heartbeat.Hello, Events, heartbeat.OpenEpoch) is not { } ignored)
        {
            CompareStores(from, heartbeat);
            Publish(from, heartbeat);
            whereabouts.HearOf(heartbeat.Addresses);
            if (directory.AssumedSettings.WarningAbout(from.Id, heartbeat.AssumedSettings) is { } warning)
                Warn(warning);
            if (heartbeat.StoredThrough is { } position)
                Context.Parent.Tell(new StoreAnnounced(new(from, position)));
        }
        // The advice is about commands, which self-healing makes needless for nodes with auto-join.
        else if (Node.Settings.Healing is null || !(heartbeat.WantsAnswer || heartbeat.Hello.IsApplicant || formation.IsEvicted))
        {
            Warn(ignored);
        }
        if (formation.Stranger(from.Id) == from)
            Meet(from, heartbeat);
        if (heartbeat.Hello.IsApplicant)
            Context.Parent.Tell(new ApplicantHeard(from, heartbeat.Hello, heartbeat.Address));
        // Another node may use the name of a member, but must not get its messages while the member is up.
        var isPeer = from.Id != Node.Self.Id && !YieldsToEmptyTwin(from, heartbeat)
            && ((formation.Current?.Find(from.Id) ?? from) == from || !Peers.HasRecentHeartbeat(from.Id));
        if (isPeer)
            whereabouts.Hear(from.Id, heartbeat);
        if (formation.Shortfall is null)
            Save(whereabouts.Save, AddressesUnsaved);
        else if (!wasRefused)
            OnOlderCopy(formation.Shortfall, heartbeat);
        GoOn();
        return isPeer;
    }

    private void Publish(Member from, Heartbeat heartbeat)
    {
        Node.Board.Quota.OfVoters.Hear(from, heartbeat.QuotaBytes);
        Peers.MemoryOfVoters.Hear(from, heartbeat.MemoryBytes);
        Node.Board.Disk.Hear(from.Id, heartbeat.RoomBytes);
        Peers.Preferred.Hear(from.Id, heartbeat.IsPreferred);
        // Last, so that a reader who finds the heartbeat also finds the room of its disk.
        Peers.PublishHeartbeat(new PeerHeartbeat(from, heartbeat.Address, heartbeat.Http, heartbeat.OpenEpoch)
        {
            IsLagging = heartbeat.IsLagging,
            IsUnready = heartbeat.IsUnready,
            Groups = heartbeat.Protocols?.Keys ?? [],
            Obstacle = heartbeat.Obstacle,
            Stored = heartbeat.StoredThrough is { } position ? new(from, position) : Peers.LastOf(from.Id)?.Stored,
        });
    }

    private void CompareStores(Member from, Heartbeat heartbeat)
    {
        if (heartbeat.StoredThrough is { } position && formation.Newest?.Voters.Contains(from) == true)
            directory.PeerStores.Hear(from, heartbeat.Hello.Process, position);
        // A peer at a new address may belong to a copy of the cluster, so it says nothing about this store.
        var hasMoved = whereabouts.HasMoved(from.Id, heartbeat.Address);
        if (hasMoved || heartbeat.Announced?.Source == Node.Self)
            Witness.HearAnnouncement(from, hasMoved ? 0 : heartbeat.Announced!.Value.Before(Node.Process));
        if (hasMoved || heartbeat.Cursor?.Source == Node.Self)
            Witness.HearCursor(from, hasMoved ? 0 : heartbeat.Cursor!.Value.Position);
        if (Witness.Shortfall is not null)
            Context.Parent.Tell(new StoreIsOlder());
    }

    // A former member may keep asking, and must not stand in the way of an empty node with its id.
    private bool YieldsToEmptyTwin(Member from, Heartbeat heartbeat) =>
        heartbeat.Hello.Genesis is not null && formation.Stranger(from.Id) == from && !formation.Listened.Contains(from)
        && senders.All.Any(sender => sender.IsEmpty && sender.Member.Id == from.Id);

    private void UpdateSearch() => formation.Search?.HasAskedEveryone = formation.Genesis is null && search.HasAskedEveryone;

    private void Meet(Member stranger, Heartbeat heartbeat)
    {
        // A sender with a genesis has been a member. A former founder may appear in no entry of the log, so note it here.
        if (heartbeat.Hello.Genesis is not null && !formation.Current!.Names(stranger))
            Peers.PublishFormerMember(stranger);
        if (!YieldsToEmptyTwin(stranger, heartbeat))
            Peers.PublishStranger(stranger, heartbeat.Address);
    }

    // The sender stops when it hears this cluster. It must not take the address of a node of this cluster, nor be offered as a member.
    private void AnswerEarlierCluster(Member from, Heartbeat heartbeat)
    {
        if (formation.On(from, heartbeat.Hello, Events) is { } ignored)
            Warn(ignored);
        if (formation.State != FormationState.Open || from.Id == Node.Self.Id || !heartbeat.Hello.IsOpen)
            return;
        if (formation.Current!.Find(from.Id) is null && Peers.Stranger(from.Id) is null)
            whereabouts.Hear(from.Id, heartbeat);
        var hello = formation.HelloTo(from.Id, Events)!;
        if (heartbeat.WantsAnswer && whereabouts.AddressOf(from.Id) != heartbeat.Address)
            SayAt(heartbeat.Address, from.Id, HeartbeatFor(from.Id, hello));
        else
            Say(from.Id, hello);
    }

    private bool HasOtherSettings(Member from, Heartbeat heartbeat)
    {
        var conflict = new SettingConflicts(Node.Settings, directory.Protocols).With(from.Id, heartbeat);
        Node.Board.Reported.Conflicts[from.Id] = conflict;
        if (conflict is null)
        {
            conflicts.Remove(from.Id);
            return false;
        }
        conflicts[from.Id] = conflict;
        Warn(conflict);
        TellState();
        return true;
    }

    // A peer at a new address may belong to a copy of the cluster. Then this process stops voting, but does not save the refusal.
    private void OnOlderCopy(Shortfall shortfall, Heartbeat heartbeat)
    {
        if (!whereabouts.HasMoved(shortfall.Witness.Id, heartbeat.Address))
            directory.Losses.Judge(LossOf(shortfall) with { Most = Node.Journal.Events.Freeze() });
    }

    private LostRecords LossOf(Shortfall shortfall) =>
        new(Evidence.PeerCount, JournalName, shortfall.Heard, shortfall.Has) { Witness = shortfall.Witness.Id };

    private void KeepRefusal()
    {
        formation.Refuse(directory.Losses.Refusal);
        Save(directory.Losses.Save, "This node cannot note that it is an older copy, so do not start it again with this data");
    }

    private void GoOn()
    {
        KeepRefusal();
        if (formation.IsOut)
            report.PublishStandby();
        // The directory is marked after the journal is durable, so a marked directory without a journal has lost it.
        if (isBorn && !directory.IsFormed)
            directory.MarkFormed();
        if (formation.Search?.Existing is not null)
            Save(directory.MarkClusterSeen, "This node cannot note that its cluster exists, so it may help to found another one after a restart");
        UpdateSearch();
        if (formation.Next() is { } @event)
        {
            // An earlier version would vote in this cluster without the store.
            if (@event is GenesisAgreed { Genesis.HasStore: true })
                directory.MarkStore();
            if (@event is GenesisAgreed agreed)
            {
                AssumeSettings(agreed.Genesis);
                directory.SaveAssumedSettings();
            }
            Write(@event);
        }
        TellMembership();
        TellState();
    }

    private void AssumeSettings(Configuration genesis)
    {
        // A newer cluster has no entries without settings. The node of a restore or a recovery does not know the operator's settings.
        if (genesis.FirstRules >= LogRules.SettingsAreReplicated || !Node.Succession.IsNone)
            return;
        directory.AssumedSettings.Adopt(offeredSettings);
        directory.AssumedSettings.Complete(Node.Board.Logs.All.Select(log => (log.Group, log.Settings)));
    }

    // A full disk must not keep an upgraded node from starting.
    private void SaveAssumedSettings() => Save(
        directory.AssumedSettings.Save,
        $"The file {AssumedSettingsFile.Name} cannot be written, so do not change the settings of paxos.log yet");

    private void TellMembership()
    {
        if (formation.Current is not { } current)
            return;
        Node.Board.Quota.OfVoters.Follow(current, Node.Self);
        Peers.MemoryOfVoters.Follow(current, Node.Self);
        var listened = formation.Listened.ToList();
        // The learner is about to refuse an older store. Until then, the peer that has revealed it must get no vote.
        var admitted = listened.Where(peer => formation.TakesPartWith(peer) && Witness.Shortfall is null);
        var now = new Membership(current, formation.Newest!, [.. listened], [.. admitted]);
        if (membership is { } old
            && ReferenceEquals(old.Current, now.Current)
            && ReferenceEquals(old.Newest, now.Newest)
            && old.Listened.SetEquals(now.Listened)
            && old.Admitted.SetEquals(now.Admitted))
            return;
        membership = now;
        Context.Parent.Tell(now);
    }

    private void Save(Action write, string otherwise)
    {
        try
        {
            write();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            Warn($"{otherwise}: {e.Message}");
        }
    }

    private void TellState()
    {
        var now = formation.State switch
        {
            FormationState.Open => new Formed(NodeState.Running, formation.Genesis, null),
            FormationState.Refused => new Formed(NodeState.Refused, null, formation.Reason),
            _ when ownAddress.IsTaken => new Formed(NodeState.Forming, null, report.AddressTaken),
            _ when formation.WaitsToBeAdded && conflicts.Count > 0 => new Formed(NodeState.Forming, null, string.Join(' ', conflicts.Values)),
            _ => new Formed(NodeState.Forming, null, string.Join(' ', (string[])[report.WhyForming(), .. conflicts.Values])),
        };
        if (now == told)
            return;
        told = now;
        if (formation.Difference is { } difference && !Node.Settings.IsSingleNode)
            Warn(difference);
        Context.Parent.Tell(now);
    }

    // Each warning is logged once, because heartbeats repeat.
    private void Warn(string warning) => Notices.Raise(NoticeTopic.Heartbeats, new Notice(warning) { IsInStatus = false }, Log);

    private void SayHello()
    {
        // Removed nodes, and nodes that want to join, get heartbeats only while they send some.
        var others = Peers.Strangers;
        foreach (var peer in formation.Peers.Union(others))
        {
            if (!formation.IsLetGo(peer) || others.Contains(peer))
            {
                if (formation.HelloTo(peer, Events) is { } hello)
                    Say(peer, hello, wantsAnswer: formation is { Search: not null, State: FormationState.Forming });
            }
        }
    }

    private void Say(NodeId peer, Hello hello, bool wantsAnswer = false) =>
        Node.Transport.Send(Envelope(peer, HeartbeatFor(peer, hello) with { WantsAnswer = wantsAnswer }));

    private void SayAt(string address, NodeId peer, Heartbeat heartbeat) => Node.Transport.SendTo(address, Envelope(peer, heartbeat with { SentTo = address }));

    private NodeEnvelope Envelope(NodeId peer, Heartbeat heartbeat) =>
        new(Node.Settings.Cluster, GroupId.Default, 0, Node.Self, new Member(peer, default), "", heartbeat);

    private Heartbeat HeartbeatFor(NodeId peer, Hello hello) => new(
        hello with { IsCountHidden = Node.Journal.IsCountHidden },
        Node.Settings.HttpAddress,
        Node.Settings.KeyLayout,
        Node.Settings.Self.Address,
        Peers.RecentAddresses,
        formation.OpenEpochFor(peer, Node.Board.Decisions.OpenEpoch),
        whereabouts.AddressOf(peer),
        whereabouts.ReachedBy(peer),
        directory.Protocols,
        Node.Settings.QuotaBytes,
        IsLagging: Node.Settings.Healing is not null && Node.Board.IsLaggingLearner(formation.Current),
        MemoryBytes: Node.Settings.Buffers.Budget.TotalBytes,
        StoredThrough: Node.Board.Decisions.Known?.Marked,
        RoomBytes: Node.Board.Disk.RoomBytes,
        Removed: formation.Stranger(peer) is { } stranger && Node.Board.History.Removed.Contains(stranger)
            ? stranger.Incarnation
            : null,
        AssumedSettings: directory.AssumedSettings.Content,
        Obstacle: Node.Board.Decisions.Obstacle,
        BypassesQuarantines: Node.Remote?.BypassesQuarantines == true,
        IsUnready: Node.Board.IsUnready,
        IsPreferred: Peers.Preferred.Includes(Node.Self.Id),
        Cursor: formation.Newest?.FindOrEvicted(peer) is { } member && Node.Board.Decisions.Known is { } known
            ? new(member, known.State.CursorOf(member))
            : null,
        Announced: directory.PeerStores.Of(peer));

    private sealed record Beat : INoSerializationVerificationNeeded
    {
        public static readonly Beat Instance = new();
    }

    public static Props Props(NodeContext node, DataDirectory directory) => JournaledProps.Create(() => new FormationActor(node, directory));
}
