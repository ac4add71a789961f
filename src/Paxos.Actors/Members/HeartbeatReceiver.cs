using Akka.Actor;
using Paxos.Actors.Monitoring;
using Paxos.Actors.Roles;
using Paxos.Actors.State;
using Paxos.Actors.Storage;
using Paxos.Actors.Wire;
using Paxos.Protocol;
using Paxos.Protocol.Membership;

namespace Paxos.Actors.Members;

/// <summary>Decides whether a heartbeat is from a member, a stranger or a copy, passes it to the formation, and answers it.</summary>
/// <param name="onChange">Called after the formation has taken a heartbeat, and before the answer is sent.</param>
internal sealed class HeartbeatReceiver(
    NodeContext node,
    DataDirectory directory,
    Formation formation,
    PeerKnowledge peers,
    HeartbeatFacts facts,
    HeartbeatSender sender,
    FormationFiles files,
    FormationAnnouncer announcer,
    IActorRef endpoint,
    Action onChange)
{
    private const string AddressesUnsaved =
        "The addresses of the other nodes cannot be written, so a node that moved may not be found after a restart";

    private PeerBoard Board => node.Board.Peers;

    private ulong Events => node.Journal.Events.Current;

    public void OnHeartbeat(Member from, Heartbeat heartbeat)
    {
        // This node now has the old address of another node, and has received its own heartbeat.
        if (heartbeat.Hello.Process == node.Process || IsOfCopy(from, heartbeat))
            return;
        formation.LookForCluster(from, heartbeat.Hello);
        if (formation.IsOfEarlierCluster(heartbeat.Hello))
        {
            AnswerEarlierCluster(from, heartbeat);
            return;
        }
        peers.Senders.Hear(from, heartbeat);
        // The cluster that has replaced this one may have other settings.
        var isIgnored = formation.WhyUnrelated(from, heartbeat.Hello) is not null
            || (!formation.IsOfLaterCluster(heartbeat.Hello) && HasOtherSettings(from, heartbeat));
        var isPeer = !isIgnored && HandleHello(from, heartbeat);
        if (!isIgnored)
            peers.Rejoin.Hear(from, heartbeat);
        if (formation.HelloTo(from.Id, Events) is not { } hello)
            return;
        // A node that has just started accepts no messages before a heartbeat, so it gets one at once.
        if (isPeer && (heartbeat.WantsAnswer || (!heartbeat.IsProbe && heartbeat.Hello.Heard is null && hello.Heard is not null)))
            sender.Say(from.Id, hello);
        else if (heartbeat.WantsAnswer)
            sender.SayAt(heartbeat.Address, from.Id, facts.HeartbeatFor(from.Id, hello) with { ReachedAt = heartbeat.SentTo });
    }

    private bool IsOfCopy(Member from, Heartbeat heartbeat)
    {
        var isAdmitted = peers.Incumbents.Admits(
            new Sighting(from, heartbeat.Hello, heartbeat.Address, heartbeat.Addresses),
            isMember: from != node.Self && formation.Listened.Contains(from),
            peers.Addresses.LastAddressOf(from.Id));
        Board.PublishRivals(peers.Incumbents.Rivals);
        return !isAdmitted;
    }

    /// <summary>Returns true if the messages for the sender's id go to the sender from here on.</summary>
    private bool HandleHello(Member from, Heartbeat heartbeat)
    {
        // A probe does not say what its sender remembers of this node. So it must not admit a member, because this disk may be an old copy.
        if (heartbeat.IsProbe && from.Id != node.Self.Id && formation.Listened.Contains(from))
        {
            if (!Board.HasRecentHeartbeat(from.Id))
                peers.Addresses.Hear(from.Id, heartbeat with { ReachedAt = "" });
            return true;
        }
        peers.Search.Inform(formation);
        files.OfferSettings(heartbeat.AssumedSettings);
        var wasRefused = formation.State == FormationState.Refused;
        var ignored = formation.On(from, heartbeat.Hello, Events, heartbeat.OpenEpoch);
        // The first verdict stays. So this one comes before the comparison of the stores, whose verdict another thread gives.
        if (!wasRefused && formation.Shortfall is { } shortfall)
            OnOlderCopy(shortfall, heartbeat);
        if (ignored is null)
        {
            facts.CompareStores(from, heartbeat);
            facts.Publish(from, heartbeat);
            peers.Addresses.HearOf(heartbeat.Addresses);
            if (directory.AssumedSettings.WarningAbout(from.Id, heartbeat.AssumedSettings) is { } warning)
                announcer.Warn(warning, NoticeTopic.Replicas);
            if (heartbeat.StoredThrough is { } position)
                endpoint.Tell(new StoreAnnounced(new(from, position)));
        }
        // The advice is about commands, which self-healing makes needless for nodes with auto-join.
        else if (node.Settings.Healing is null || !(heartbeat.WantsAnswer || heartbeat.Hello.IsApplicant || formation.IsEvicted))
        {
            announcer.Warn(ignored);
        }
        if (formation.Stranger(from.Id) == from)
            Meet(from, heartbeat);
        if (heartbeat.Hello.IsApplicant)
            endpoint.Tell(new ApplicantHeard(from, heartbeat.Hello, heartbeat.Address));
        // Another node may use the name of a member, but must not get its messages while the member is up.
        var isPeer = from.Id != node.Self.Id && !YieldsToEmptyTwin(from, heartbeat)
            && ((formation.Current?.Find(from.Id) ?? from) == from || !Board.HasRecentHeartbeat(from.Id));
        if (isPeer)
            peers.Addresses.Hear(from.Id, heartbeat);
        if (formation.Shortfall is null)
            files.Save(peers.Addresses.Save, AddressesUnsaved);
        onChange();
        return isPeer;
    }

    // A former member may keep asking, and must not stand in the way of an empty node with its id.
    private bool YieldsToEmptyTwin(Member from, Heartbeat heartbeat) =>
        heartbeat.Hello.Genesis is not null && formation.Stranger(from.Id) == from && !formation.Listened.Contains(from)
        && peers.Senders.All.Any(sender => sender.IsEmpty && sender.Member.Id == from.Id);

    private void Meet(Member stranger, Heartbeat heartbeat)
    {
        // A sender with a genesis has been a member. A former founder may appear in no entry of the log, so note it here.
        if (heartbeat.Hello.Genesis is not null && !formation.Current!.Names(stranger))
            Board.PublishFormerMember(stranger);
        if (!YieldsToEmptyTwin(stranger, heartbeat))
            Board.PublishStranger(stranger, heartbeat.Address);
    }

    // The sender stops when it hears this cluster. It must not take the address of a node of this cluster, nor be offered as a member.
    private void AnswerEarlierCluster(Member from, Heartbeat heartbeat)
    {
        if (formation.On(from, heartbeat.Hello, Events) is { } ignored)
            announcer.Warn(ignored);
        if (formation.State != FormationState.Open || from.Id == node.Self.Id || !heartbeat.Hello.IsOpen)
            return;
        if (formation.Current!.Find(from.Id) is null && Board.Stranger(from.Id) is null)
            peers.Addresses.Hear(from.Id, heartbeat);
        var hello = formation.HelloTo(from.Id, Events)!;
        if (heartbeat.WantsAnswer && peers.Addresses.AddressOf(from.Id) != heartbeat.Address)
            sender.SayAt(heartbeat.Address, from.Id, facts.HeartbeatFor(from.Id, hello));
        else
            sender.Say(from.Id, hello);
    }

    private bool HasOtherSettings(Member from, Heartbeat heartbeat)
    {
        var conflict = new SettingConflicts(node.Settings, directory.Protocols, node.Board.OldestRules).With(from.Id, heartbeat)
            ?? peers.Shapes.Hear(from.Id, heartbeat);
        node.Board.Reported.Conflicts[from.Id] = conflict;
        announcer.OnSettingsCompared(from, conflict);
        return conflict is not null;
    }

    // A peer at a new address may belong to a copy of the cluster. Then this process stops voting, but does not save the refusal.
    private void OnOlderCopy(Shortfall shortfall, Heartbeat heartbeat)
    {
        if (!peers.Addresses.HasMoved(shortfall.Witness.Id, heartbeat.Address))
            directory.Losses.Judge(files.LossOf(shortfall) with { Most = node.Journal.Events.Freeze() });
    }
}
