using System.Collections.Immutable;
using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.Protocol.Membership;
using Paxos.Scenarios.Invariants;

namespace Paxos.Verification.ModelChecking;

/// <summary>The protocol, nodes, settings and configurations of a check of the log.</summary>
internal sealed class LogCast
{
    private readonly Connectivity[] views;

    public LogCast(LogCheckOptions options)
    {
        Options = options;
        Tested = TestedProtocol.Find(options.Protocol)
            ?? throw new ArgumentException($"'{options.Protocol}' is not a protocol. Use one of these: {TestedProtocol.Names}");
        Check = Tested.Check ?? throw new ArgumentException($"The exhaustive check does not know the protocol '{options.Protocol}'.");
        if (!Check.KnowsSnapshots && options.Snapshots + options.Reconfigurations > 0)
            throw new ArgumentException($"The exhaustive check of '{options.Protocol}' takes no snapshots and does not change the members.");
        Storing = Protocol.ReceiverOf(new Trim(0), isOwn: true, votes: true)!.Value;
        Log = new LogOptions { Window = options.Window, PageBytes = options.Pages > 0 || Check.NeedsPages ? 1 : 1 << 20, BatchCommands = 1, RetainSlots = 0 };
        Log = Log with { HasShortReads = options.Reads > 1, PreambleRules = options.HasFirstRules ? LogRules.Oldest : 0 };
        Log = Log with { CanWait = options.HasIdleFollowers ? static _ => true : null };
        Nodes = [.. (options.Reconfigurations > 0 ? "abcd" : "abc").Select(name => new NodeId($"{name}"))];
        Genesis = Of(1, [0, 1, 2]);
        if (options.Reconfigurations > 0)
            Next = Of(2, [0, 1, 3]);
        views = [.. Nodes.Select(View)];
    }

    public LogCheckOptions Options { get; }

    public TestedProtocol Tested { get; }

    /// <summary>A node that stands asks for votes at once. The check decides when it stands.</summary>
    public ILogProtocol Protocol => Tested.WithoutPreVotes ?? Tested.Protocol;

    public CheckedProtocol Check { get; }

    /// <summary>The role that stores the log.</summary>
    public Role Storing { get; }

    public LogOptions Log { get; }

    public ImmutableArray<NodeId> Nodes { get; }

    public Configuration Genesis { get; }

    public Configuration? Next { get; }

    /// <summary>
    /// The roles of a node, except the learner. A node that never stands for leader needs no leading role, unless that role stores the log.
    /// </summary>
    public IEnumerable<Role> RolesOf(int place) => Protocol.Roles(votes: true)
        .Where(role => role != Role.Learner && (role == Storing || role != Protocol.Leading || MayStand(place)));

    public bool MayStand(int place) => place < Options.Proposers;

    /// <summary>The role that takes a message. Null: the message is for the node's client.</summary>
    public Role? ReceiverOf(Message message, bool isOwn) => Protocol.ReceiverOf(message, isOwn, votes: true);

    /// <summary>Creates a role, and gives it this state. Without a state, the role remembers nothing.</summary>
    public IJournaledRole Create(int place, Role role, byte[]? state = null)
    {
        var created = Protocol.Create(role, Nodes[place], Genesis, Log);
        Load(created, state);
        return created;
    }

    /// <summary>Creates a role that runs. It hears all nodes, and all nodes hear each other, so it may stand for leader.</summary>
    public IJournaledRole Wake(int place, Role role, byte[] state)
    {
        var created = Create(place, role);
        // The role must hear these nodes before it loads its state. Otherwise it would take them for new nodes, and forget their answers.
        Hear(created, place);
        Load(created, state);
        Hear(created, place);
        return created;
    }

    public static byte[] Bytes(ILogRole role)
    {
        var writer = new CanonicalWriter();
        role.Write(writer);
        return writer.Written.ToArray();
    }

    /// <summary>The role hears nobody for a moment.</summary>
    public void Isolate(int place, ILeadingRole role, Effects effects)
    {
        role.On(Connectivity.Nobody, default, effects);
        role.On(views[place], default, effects);
    }

    private static void Load(IJournaledRole role, byte[]? state)
    {
        if (state is null)
            return;
        var reader = new CanonicalReader(state);
        role.Read(ref reader);
    }

    private void Hear(IJournaledRole role, int place) => (role as ILeadingRole)?.On(views[place], default, new Effects());

    private Configuration Of(uint epoch, int[] voters) => new(epoch, voters.Select(voter => new Member(Nodes[voter], default)), []);

    private Connectivity View(NodeId self)
    {
        var pong = new Pong(0, 0, 1, Check.IgnoresLeaders ? [] : Nodes, default);
        return new(Nodes.Where(node => node != self).ToImmutableSortedDictionary(node => node, _ => pong));
    }
}
