using System.Collections.Frozen;
using Paxos.Actors.Wire;
using Paxos.Protocol;
using Paxos.Protocol.Membership;

namespace Paxos.Actors.Roles;

/// <summary>Knows the members of one group, and sends messages to them.</summary>
internal sealed class GroupContext
{
    private readonly Lock gate = new();
    private volatile Known known;

    // Removed members are needed until other nodes have taken over what they remember.
    private volatile FormerMembers former = FormerMembers.None;

    public GroupContext(NodeContext node, GroupId group, Configuration configuration)
    {
        Node = node;
        Group = group;
        known = new Known(configuration, configuration);
    }

    public NodeContext Node { get; }

    public GroupId Group { get; }

    public Configuration Configuration => known.Newest;

    /// <summary>The group's log has reached this configuration.</summary>
    public void Adopt(Configuration configuration)
    {
        lock (gate)
        {
            var (newest, inLog) = (known.Newest, known.InLog);
            if (configuration.Epoch <= inLog.Epoch)
                return;
            known = new Known(configuration.Epoch > newest.Epoch ? configuration : newest, configuration);
            Remember(inLog);
        }
    }

    /// <summary>The group's log may not have reached this configuration, and may never contain it.</summary>
    public void Hear(Configuration configuration)
    {
        lock (gate)
        {
            if (configuration.Epoch > known.Newest.Epoch)
                known = new Known(configuration, known.InLog);
        }
    }

    /// <summary>This node still exchanges messages with the members of an earlier configuration.</summary>
    public void Remember(Configuration earlier)
    {
        lock (gate)
        {
            former = former.With(earlier);
        }
    }

    public void Send(NodeId to, string name, Message message, string? traceParent = null)
    {
        var now = known;
        var member = now.Incarnations.TryGetValue(to, out var incarnation) ? new Member(to, incarnation) : former.Find(to);
        if (member is null)
            return;
        Node.Transport.Send(new NodeEnvelope(Node.Settings.Cluster, Group, now.Newest.Epoch, Node.Self, member.Value, name, message)
        {
            TraceParent = traceParent,
            Process = Node.Process,
        });
    }

    public bool Knows(Member member) =>
        known.Incarnations.TryGetValue(member.Id, out var incarnation) && incarnation == member.Incarnation;

    public bool Knew(Member member) =>
        !Names(member.Id) && former.Find(member.Id) == member;

    public bool Names(NodeId node) => known.Incarnations.ContainsKey(node);

    public string PersistenceId(string role) => Node.PersistenceId(Group.ToString(), role);

    // A log that is behind may still need members that the newest configuration has removed.
    private sealed class Known(Configuration newest, Configuration inLog)
    {
        public Configuration Newest => newest;

        public Configuration InLog => inLog;

        public FrozenDictionary<NodeId, Incarnation> Incarnations { get; } = newest.Voters
            .Concat(newest.Learners)
            .Concat(inLog.Voters.Concat(inLog.Learners).Where(member => newest.Find(member.Id) is null))
            .ToFrozenDictionary(member => member.Id, member => member.Incarnation);
    }
}
