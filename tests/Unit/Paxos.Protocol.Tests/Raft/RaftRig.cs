using System.Collections.Immutable;
using Paxos.Protocol.Log;
using Paxos.Protocol.Membership;
using Paxos.Protocol.Raft;

namespace Paxos.Protocol.Tests.Raft;

/// <summary>The Raft server of node a. Tests derive from this class and play all other nodes, and the learner of a.</summary>
public abstract class RaftRig
{
    private protected readonly List<Event> journal = [];
    private protected Configuration first = Three.Voters;
    private protected Server server;
    private protected Now now;
    private protected NodeId lacksDecisions;
    private Effects last = new();

    protected RaftRig() => server = new Server(Three.A, first, LogOptions.Default);

    private protected static Entry EntryOf(string text) =>
        Entry.Of(new Batch(Ballot.None, 1, 1, ImmutableArray.Create(new Command.Keyed(text, Value.FromUtf8(text)).Encode())));

    /// <summary>An AppendEntries with one entry for each of these terms.</summary>
    private protected static AppendEntries Append(ulong term, ulong previousSlot, ulong previousTerm, ulong[] terms, ulong committed = 0) =>
        new(term, previousSlot, previousTerm, new([.. terms.Select((each, i) => At(previousSlot + (ulong)i + 1, each))]), committed);

    private protected static Written At(ulong slot, ulong term) => new(term, EntryOf($"{slot} in {term}"));

    /// <summary>The node starts with this log, with one entry for each term.</summary>
    private protected void Start(ulong term, params ulong[] log)
    {
        journal.Add(new TermBegan(term, default));
        for (var i = 0; i < log.Length; i++)
            journal.Add(new EntryWritten((ulong)i + 1, log[i], At((ulong)i + 1, log[i]).Entry));
        Restart();
    }

    private protected void Restart()
    {
        server = new Server(Three.A, first, LogOptions.Default);
        foreach (var @event in journal)
            server.Recover(@event);
        Do(effects => server.Start(default, effects));
        Hear(Three.B, Three.C);
    }

    private protected void Hear(params NodeId[] nodes)
    {
        var pong = new Pong(0, 1, 1, first.Everyone, default);
        var heard = nodes.ToImmutableSortedDictionary(node => node, node => pong with { LacksDecisions = node == lacksDecisions });
        Do(effects => server.On(new Connectivity(heard), now, effects));
    }

    /// <summary>Returns the messages to other nodes.</summary>
    private protected string[] On(NodeId from, Message message) => Do(effects => server.On(from, message, now, effects));

    /// <summary>The role stops, but its process goes on.</summary>
    private protected string[] Stop() => Do(server.OnStopped);

    /// <summary>The election timeout is over.</summary>
    private protected void Stand() => Do(effects => server.OnTimer(Protocol.Timer.Stand, now, effects));

    private protected string[] Retry() => Do(effects => server.OnTimer(Protocol.Timer.Retry, now, effects));

    /// <summary>The node is elected with the vote of b, and its disk has written its first entry.</summary>
    private protected void Lead()
    {
        Stand();
        var term = Sent<PreVote>().Term;
        On(Three.B, new PreVoted(term, IsGranted: true));
        On(Three.A, new Voted(term, IsGranted: true));
        On(Three.B, new Voted(term, IsGranted: true));
        Flush();
    }

    /// <summary>The disk has written everything.</summary>
    private protected void Flush()
    {
        foreach (var own in last.OfType<Effect.Send>().Where(send => send is { To: var to, Message: Appended } && to == Three.A).ToList())
            On(Three.A, own.Message);
    }

    private protected TMessage Sent<TMessage>()
        where TMessage : Message =>
        last.OfType<Effect.Send>().Select(send => send.Message).OfType<TMessage>().Last();

    private string[] Do(Action<Effects> step)
    {
        last = new Effects();
        step(last);
        journal.AddRange(last.OfType<Effect.Persist>().Select(persist => persist.Event));
        return [.. last.OfType<Effect.Send>().Where(send => send.To != Three.A).Select(send => $"{send.Message} to {send.To}")];
    }
}
