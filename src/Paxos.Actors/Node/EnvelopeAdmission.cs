using Akka.Event;
using Paxos.Actors.Monitoring;
using Paxos.Actors.Roles;
using Paxos.Actors.Storage;
using Paxos.Actors.Wire;
using Paxos.Protocol;
using Paxos.Protocol.Membership;
using Paxos.Protocol.SingleDecree;

namespace Paxos.Actors.Node;

/// <summary>Decides whether a message from another node is for this cluster and this incarnation, and comes from a member.</summary>
internal sealed class EnvelopeAdmission(NodeContext node, DataDirectory directory, HostedLogs hosted, ILoggingAdapter log)
{
    private static readonly Refusal OtherIncarnation = new("the configuration names another incarnation of that node");

    public Membership? Membership { get; set; }

    /// <summary>Null: this node takes no part in decisions.</summary>
    public GroupContext? Decisions { get; set; }

    /// <summary>Logs the reason for a refusal only once, because a peer repeats its messages.</summary>
    public bool Admits(NodeEnvelope envelope)
    {
        if (Problem(envelope) is not var (reason, isOfAbsentGroup))
            return true;
        var warning = $"Dropping messages from node {envelope.From.Id} ({envelope.From.Incarnation}), because {reason}.";
        // A group that this node lacks has one member fewer, which may be intended. One notice stands for all such groups.
        var notice = isOfAbsentGroup
            ? Notice.OfMessage($"{warning} If the group needs this node, start a release and settings that have its state machine.") with
            {
                Key = $"{envelope.From.Id}/groups",
                AlertsFor = TimeSpan.FromDays(1),
            }
            : Notice.OfMessage($"{warning} If this lasts, check the members and the settings of both nodes.");
        node.Board.Reported.Notices.Raise(NoticeTopic.DroppedMessages, notice, log);
        return false;
    }

    private Refusal? Problem(NodeEnvelope envelope)
    {
        if (envelope.Cluster != node.Settings.Cluster)
            return new($"it is in cluster '{envelope.Cluster}', and this node is in cluster '{node.Settings.Cluster}'");
        // The sender of a heartbeat may know newer members, or must be told that it is not a member.
        if (envelope.Message is Heartbeat)
            return null;
        if (node.Board.Peers.Rivals is { IsEmpty: false } rivals && rivals.Contains(envelope.Process))
            return new("another process with the same data is already acting as that member");
        if (envelope.To != node.Self)
        {
            return new($"they are for node {envelope.To.Id} ({envelope.To.Incarnation}), "
                + $"and this is node {node.Self.Id} ({node.Self.Incarnation})");
        }
        // No warning, because the sender will soon be admitted, or told that it is not a member.
        if (!IsFromAdmittedSender(envelope))
            return null;
        if (envelope.Message is Ping or Pong || LogTraffic.Includes(envelope.Message))
            return ProblemOfLog(envelope);
        if (Decisions is not { } group)
            return null;
        // The epochs may differ, because each ballot of a decision names its epoch.
        if (!group.Knows(envelope.From) && !group.Knew(envelope.From))
            return OtherIncarnation;
        return envelope.Group == group.Group
            ? null
            : new($"they are for group '{envelope.Group}', and this node decides in group '{group.Group}'");
    }

    // The epochs may differ, because each proposer of a log knows the configuration whose votes it counts.
    private Refusal? ProblemOfLog(NodeEnvelope envelope)
    {
        if (!hosted.Open.TryGetValue(envelope.Group, out var open))
        {
            return directory.Protocols.ContainsKey(envelope.Group.ToString())
                ? null
                : new($"they are for group '{envelope.Group}', which this node does not host", IsOfAbsentGroup: true);
        }
        var named = open.Log.Group;
        return named.Names(envelope.From.Id) && !named.Knows(envelope.From) ? OtherIncarnation : null;
    }

    private bool IsAdmitted(Member peer) => hosted.Open.Count > 0 && (peer == node.Self || Membership?.Admitted.Contains(peer) == true);

    // A former member may hold decisions that the new voters must take over.
    public bool IsFromAdmittedSender(NodeEnvelope envelope) =>
        IsAdmitted(envelope.From) || (envelope.Message is EpochMessage && Decisions?.Knew(envelope.From) == true);

    /// <param name="Reason">Follows the word "because" in the notice.</param>
    private sealed record Refusal(string Reason, bool IsOfAbsentGroup = false);
}
