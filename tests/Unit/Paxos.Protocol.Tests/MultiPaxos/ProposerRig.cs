using System.Collections.Immutable;
using Paxos.Protocol.Log;
using Paxos.Protocol.Membership;
using Paxos.Protocol.MultiPaxos;

namespace Paxos.Protocol.Tests.MultiPaxos;

/// <summary>The proposer of node a, in a group of a, b and c. Tests derive from this class and play all other roles.</summary>
public abstract class ProposerRig
{
    private protected static readonly NodeId D = new("d");
    private protected static readonly Ballot OneA = new(1, Three.A);
    private protected static readonly Ballot TwoB = new(2, Three.B);
    private protected static readonly Configuration First = LogCluster.Of(1, "a b c");
    private protected static readonly Configuration WithD = LogCluster.Of(2, "a b c", "d");

    private protected readonly SortedDictionary<NodeId, ulong> boots = [];
    private protected readonly SortedDictionary<NodeId, ulong> hearsMe = [];
    private protected NodeId lacksDecisions;
    private protected Proposer proposer = new(Three.A, First, new Rounds(10), LogOptions.Default);
    private protected ulong clock = 1000;
    private protected Effects last = new();

    private protected Now Now => new(clock, 5);

    private protected static Submit Submit(ulong id, params Value[] commands) => new(id, ImmutableArray.Create(commands));

    private protected static Promise Promise(ulong from) => new(OneA, from, default, 0, 0, 0);

    private protected static Batch Decode(Accept accept) => Batch.Decode(accept.Entry.Value);

    private protected static IEnumerable<string> ToAll(string what) => First.Everyone.Select(node => $"{what} to {node}");

    private protected ulong Time() => Decode(last.OfType<Effect.Send>().Select(send => send.Message).OfType<Accept>().Last()).TimeMs;

    private protected void Stand()
    {
        Hear(Three.B, Three.C);
        Fire(Protocol.Timer.Stand);
    }

    private protected void Learned(ulong through)
    {
        foreach (var node in First.Everyone)
            On(node, new Learned(through));
    }

    // a leads at ballot 1.a, with its first no-op in slot 1.
    private protected void Lead(ulong logMs = 0, bool open = true)
    {
        Stand();
        On(Three.A, Promise(1));
        On(Three.A, new Applied(0, 0));
        On(Three.A, Promise(1));
        On(Three.B, Promise(1));
        On(Three.A, new Accepted(OneA, 1));
        On(Three.B, new Accepted(OneA, 1));
        if (open)
            On(Three.A, new Applied(1, logMs));
    }

    private protected string[] Hear(params NodeId[] nodes)
    {
        Pong PongOf(NodeId node) => new(
            0,
            1,
            boots.GetValueOrDefault(node, 1UL),
            First.Everyone.Where(other => other != node).ToImmutableArray(),
            ImmutableArray.Create(new HeardNode(Three.A, hearsMe.GetValueOrDefault(node, 1UL), default)))
        {
            LacksDecisions = node == lacksDecisions,
        };
        var view = new Connectivity(nodes.ToImmutableSortedDictionary(node => node, PongOf));
        return Do(effects => proposer.On(view, Now, effects));
    }

    // All unanswered messages are due again.
    private protected string[] Fire(Protocol.Timer timer)
    {
        if (timer == Protocol.Timer.Retry)
            clock += 1000;
        return Do(effects => proposer.OnTimer(timer, Now, effects));
    }

    private protected string[] On(NodeId from, Message message) => Do(effects => proposer.On(from, message, Now, effects));

    private protected string[] Do(Action<Effects> step)
    {
        last = new Effects();
        step(last);
        return Three.Words(last);
    }
}
