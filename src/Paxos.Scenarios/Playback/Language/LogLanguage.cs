using Paxos.Protocol;

namespace Paxos.Scenarios.Playback;

internal sealed class LogLanguage(Vocabulary words, bool hasTerms) : ILanguage
{
    private const string Nobody = "nobody";

    private readonly HashSet<NodeId> given = [];
    private bool hasBegun;

    public Command Parse(string verb, string rest)
    {
        hasBegun |= verb != "given";
        return ParseCommand(verb, rest);
    }

    private Command ParseCommand(string verb, string rest) => verb switch
    {
        "given" => ParseGiven(rest),
        "miss" => ParseMiss(rest),
        "stand" => new LogCommand.Stand(Node(rest, "stand a")),
        "submit" => ParseSubmit(rest),
        "read" => ParseRead(rest),
        "again" => new LogCommand.Again(Node(rest, "again a")),
        "tick" => new LogCommand.Tick(Node(rest, "tick a")),
        "run" when rest.Length == 0 => new LogCommand.Run(),
        "cut" => ParseCut(rest),
        "heal" when rest.Length == 0 => new LogCommand.Heal(),
        "hear" when rest.Length == 0 => new LogCommand.Hear(),
        "run" or "heal" or "hear" => throw words.Problem($"{verb} is about all nodes, so no words may follow it"),
        "transfer" => ParseTransfer(rest),
        "members" => ParseMembers(rest),
        "expect" => ParseExpect(rest),
        _ => words.Parse(verb, rest) ?? throw words.Problem(
            $"'{verb}' is no command. The commands: log, stand, submit, read, again, tick, run, cut, heal, hear, miss, transfer, "
            + $"members, expect, {(hasTerms ? "given, " : "")}{Vocabulary.Commands}"),
    };

    private LogCommand.Given ParseGiven(string rest)
    {
        const string example = "given a term=3 vote=b log=1,1,3 committed=2";
        if (!hasTerms)
            throw NeedsTerms("given");
        if (hasBegun)
            throw words.Problem("given describes the beginning, so it must come before all other commands");
        if (Vocabulary.Words(rest) is not [var name, .. { Length: > 0 } facts])
            throw words.Problem($"given needs a node and its term: {example}");
        var node = words.Node(name);
        if (!given.Add(node))
            throw words.Problem($"an earlier line already says how {node} begins");
        var state = new LogCommand.Given(node, 0, null, [], 0);
        foreach (var fact in facts)
        {
            state = fact.Split('=', 2) switch
            {
                ["term", var term] => state with { Term = Term(term) },
                ["vote", var candidate] => state with { Vote = words.Node(candidate) },
                ["log", var terms] => state with { Log = Array.ConvertAll(terms.Split(','), Term) },
                ["committed", var slot] => state with { Committed = (ulong)words.Number(slot, 0) },
                _ => throw words.Problem($"'{fact}' says nothing about a node. Write: {example}"),
            };
        }
        if (!state.Log.Append(state.Term).SequenceEqual(state.Log.Append(state.Term).Order()))
            throw words.Problem("the terms in a log never decrease, and the node's own term is not lower");
        return state.Committed <= (ulong)state.Log.Count
            ? state
            : throw words.Problem($"slot {state.Committed} can't be committed, because the log ends with slot {state.Log.Count}");
    }

    private LogCommand.Miss ParseMiss(string rest) => Vocabulary.Words(rest) is [var node, var leader] && node != leader
        ? new LogCommand.Miss(words.Node(node), words.Node(leader))
        : throw words.Problem("miss needs a node, and the leader whose heartbeats it misses: miss a b");

    private ulong Term(string text) => (ulong)words.Number(text, 1);

    private ScenarioException NeedsTerms(string command) => words.Problem($"{command} is about the terms of Raft: log a b c protocol=raft");

    private LogCommand.Submit ParseSubmit(string rest)
    {
        var parts = rest.Split(' ', 2, StringSplitOptions.TrimEntries);
        return parts is [var node, var text] && SpokenRegisters.Parse(text) is not null
            ? new LogCommand.Submit(words.Node(node), text)
            : throw words.Problem("submit needs a node and a change: submit a color=blue, or color=blue if 3, or delete color if absent");
    }

    private LogCommand.ReadKey ParseRead(string rest) => Vocabulary.Words(rest) is [var node, var key]
        ? new LogCommand.ReadKey(words.Node(node), key)
        : throw words.Problem("read needs a node and a key: read a color");

    private LogCommand.Cut ParseCut(string rest) => Vocabulary.Words(rest) is [var node, .. { Length: > 0 } others] && !others.Contains(node)
        ? new LogCommand.Cut(words.Node(node), Nodes(others))
        : throw words.Problem("cut needs a node, and the nodes from which it is cut off: cut a b c");

    private LogCommand.Transfer ParseTransfer(string rest) => Vocabulary.Words(rest) is [var node, var to]
        ? new LogCommand.Transfer(words.Node(node), words.Node(to))
        : throw words.Problem("transfer needs the leader, and the node that is to lead next: transfer a b");

    private LogCommand.Members ParseMembers(string rest) =>
        Vocabulary.Words(rest) is [var node, ("add" or "remove" or "promote") and var action, var member]
            ? new LogCommand.Members(words.Node(node), action, words.Node(member))
            : throw words.Problem("members needs the leader, then add, remove or promote, and a node: members a add d");

    private LogCommand ParseExpect(string rest) => Vocabulary.Words(rest) switch
    {
        ["chosen", var slot, _, ..] => new LogCommand.ExpectChosen((ulong)words.Number(slot, 1), After(rest, 2)),
        ["unchosen", var slot] => new LogCommand.ExpectChosen((ulong)words.Number(slot, 1), null),
        ["leader", Nobody] => new LogCommand.ExpectLeader(null),
        ["leader", var node] => new LogCommand.ExpectLeader(words.Node(node)),
        ["waiting", Nobody] => new LogCommand.ExpectWaiting([]),
        ["waiting", .. { Length: > 0 } nodes] => new LogCommand.ExpectWaiting(Nodes(nodes)),
        ["applied", .. { Length: > 0 } nodes, var slot] => new LogCommand.ExpectApplied(Nodes(nodes), (ulong)words.Number(slot, 0)),
        ["term" or "log" or "votes", ..] when !hasTerms => throw NeedsTerms($"expect {Vocabulary.Words(rest)[0]}"),
        ["term", .. { Length: > 0 } nodes, var term] => new LogCommand.ExpectTerm(Nodes(nodes), (ulong)words.Number(term, 0)),
        ["log", .. { Length: > 0 } facts] => ParseExpectLog(facts),
        ["votes", var candidate, .. { Length: > 0 } nodes] => new LogCommand.ExpectVotes(words.Node(candidate), Nodes(nodes)),
        ["unanswered", var node] => new LogCommand.ExpectUnanswered(words.Node(node)),
        ["trimmed", var node, var slot] => new LogCommand.ExpectTrimmed(words.Node(node), (ulong)words.Number(slot, 0)),
        ["holds", var node, var text] when text.Split('=', 2) is [{ Length: > 0 } key, var value] =>
            new LogCommand.ExpectHolds(words.Node(node), key, value),
        ["lacks", var node, var key] => new LogCommand.ExpectHolds(words.Node(node), key, null),
        ["answer", var node, _, ..] => new LogCommand.ExpectAnswer(words.Node(node), After(rest, 2)),
        ["voters", var node, .. { Length: > 0 } nodes] => new LogCommand.ExpectVoters(words.Node(node), Nodes(nodes)),
        _ => throw words.Problem(
            "expect needs one of: chosen 3 color=blue; unchosen 3; leader a; leader nobody; waiting a b; waiting nobody; "
            + "applied a 3; trimmed a 3; holds a color=blue; lacks a color; answer a done, version 2; unanswered a; voters a b c d"
            + (hasTerms ? "; log a b 1 1 3; term a b 3; votes a a b" : "")),
    };

    // The nodes come first, then the terms. An empty log has none.
    private LogCommand.ExpectLog ParseExpectLog(string[] facts)
    {
        var count = 1 + facts.Skip(1).TakeWhile(fact => !char.IsAsciiDigit(fact[0])).Count();
        return new LogCommand.ExpectLog(Nodes(facts[..count]), Array.ConvertAll(facts[count..], Term));
    }

    private NodeId Node(string rest, string example) => words.Node(words.Only(rest, example));

    private NodeId[] Nodes(string[] names) => Array.ConvertAll(names, words.Node);

    private static string After(string text, int count) =>
        text.Split(' ', count + 1, StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)[count];
}
