using Akka.Actor;
using Paxos.Actors.Lookups;
using Paxos.Actors.Monitoring;
using Paxos.Actors.Roles;
using Paxos.Actors.Settings;
using Paxos.Actors.Storage;
using Paxos.Actors.Wire;
using Paxos.Protocol;
using Paxos.Protocol.Membership;
using Paxos.Remoting.Sockets;

namespace Paxos.Actors.Members;

/// <summary>
/// Runs and persists the node's <see cref="Formation"/>, which forms the cluster at the first start, and decides whether this node may take
/// part. Its input is the heartbeats of the other nodes.
/// </summary>
internal sealed class FormationActor : JournaledActor
{
    private readonly DataDirectory directory;
    private readonly Formation formation;
    private readonly PeerKnowledge peers;
    private readonly OwnAddressCheck ownAddress;
    private readonly FoundingOrders orders;
    private readonly FormationReport report;
    private readonly FormationAnnouncer announcer;
    private readonly FormationFiles files;
    private readonly HeartbeatFacts facts;
    private readonly HeartbeatSender sender;
    private readonly HeartbeatReceiver receiver;
    private bool isBorn;

    public FormationActor(NodeContext node, DataDirectory directory)
        : base(node, node.PersistenceId("_", RoleNames.Formation))
    {
        this.directory = directory;
        var members = node.Settings.Members.Values;
        formation = new Formation(
            directory.Identity,
            directory.IsFormed,
            members.Where(member => member.Roles.HasFlag(NodeRoles.Acceptor)).Select(member => member.Id),
            members.Where(member => !member.Roles.HasFlag(NodeRoles.Acceptor)).Select(member => member.Id),
            joins: node.Settings.Join || directory.HasSeenCluster,
            process: node.Process,
            began: node.Journal.Events.Began,
            succession: node.Succession,
            inheritedId: node.InheritedId)
        {
            Explain = shortfall => directory.Losses.Explain(files!.LossOf(shortfall)),
            ExplainForgotten = forgotten => directory.Losses.Explain(LossOf(forgotten)),
            Rules = node.NewestRules,
            MustBeAlone = node.Settings.IsSingleNode && !SingleNodeMark.IsIn(node.Settings),
            Rejoins = node.Settings is { AutoJoin: true, Healing: not null },
            Search = node.Settings.AutoJoin ? new ClusterSearch(node.Self) : null,
        };
        peers = new PeerKnowledge(node, directory, formation);
        ownAddress = new OwnAddressCheck(
            node.Settings.AutoJoin && node.Remote is not null ? AddressQuery.Of(Context.System) : null, node.Settings.SilentAfter);
        orders = new FoundingOrders(node, formation, peers.Senders);
        report = new FormationReport(node, formation, peers.Search, peers.Senders, ownAddress, peers.Incumbents, orders);
        announcer = new FormationAnnouncer(node, formation, ownAddress, report, Context.Parent, Log);
        files = new FormationFiles(node, directory, formation, JournalName, Log);
        facts = new HeartbeatFacts(node, directory, formation, peers, Context.Parent);
        sender = new HeartbeatSender(node, formation, facts, peers.Addresses, peers.Senders, peers.Search);
        receiver = new HeartbeatReceiver(node, directory, formation, peers, facts, sender, files, announcer, Context.Parent, GoOn);
    }

    private Notices Notices => Node.Board.Reported.Notices;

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
        {
            files.AssumeSettings(genesis);
            Node.Shapes?.Save();
        }
        files.SaveAssumedSettings();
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
                receiver.OnHeartbeat(envelope.From, envelope.To.Id == Node.Self.Id ? heartbeat : heartbeat with { IsProbe = true });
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
                peers.Search.OnDiscovered(found);
                break;
            case FoundCall call:
                orders.Add(call);
                GoOn();
                break;
            case GroupsMoved moved:
                formation.Adopt(moved.Configurations);
                GoOn();
                break;
        }
    }

    private void OnBeat()
    {
        peers.Senders.ForgetSilent();
        peers.Incumbents.OnBeat();
        files.SaveAssumedSettings();
        facts.Refresh(Log);
        ownAddress.OnBeat(Self);
        if (MaySpeak)
        {
            sender.SendRound(Self);
            files.Save(() => peers.Rejoin.OnBeat(Log), "This node cannot set its data aside, so it stays out of the cluster");
            sender.AskToRejoin(peers.Rejoin);
        }
        report.Publish(Log);
        GoOn();
    }

    private bool MaySpeak => ownAddress.HasPassed && !Node.Settings.IsSingleNode;

    // This refusal needs no file, because every member shows its genesis again after a restart.
    private LostRecords LossOf(ForgottenGenesis forgotten) =>
        new(Evidence.PeerGenesis, JournalName) { Subject = RefusalText.Name(forgotten.Witness), Witness = forgotten.Witness.Id };

    private void GoOn()
    {
        // A shortfall in the same heartbeat was judged before, so its refusal is still saved.
        if (formation.Forgotten is { } forgotten)
            directory.Losses.Judge(LossOf(forgotten));
        files.KeepRefusal();
        if (formation.IsOut)
            report.PublishStandby();
        files.MarkProgress(isBorn);
        peers.Search.Inform(formation);
        orders.Inform();
        if (formation.Next() is { } @event)
        {
            if (@event is GenesisAgreed agreed)
            {
                files.PrepareFor(agreed.Genesis);
                peers.Shapes.AdoptFor(agreed.Genesis);
            }
            Write(@event);
        }
        announcer.TellMembership();
        announcer.TellState();
        orders.Answer(report);
    }

    private sealed record Beat : INoSerializationVerificationNeeded
    {
        public static readonly Beat Instance = new();
    }

    public static Props Props(NodeContext node, DataDirectory directory) =>
        JournaledProps.Create(() => new FormationActor(node, directory));
}
