using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.Scenarios.Invariants;

namespace Paxos.Verification.ModelChecking;

internal enum LogMove
{
    Stand,
    Deliver,
    Crash,

    /// <summary>The learner writes a durable snapshot of its state. The log is not trimmed.</summary>
    Snapshot,

    /// <summary>The learner writes a durable snapshot of its state, and the log is trimmed up to it.</summary>
    Trim,

    /// <summary>The node begins a linearizable read.</summary>
    Read,
}

/// <summary>A message in the network of the check. The network is a set, as described at <see cref="Letter"/>.</summary>
internal readonly record struct LogLetter(int From, int To, Message Message);

/// <summary>The result of a move at a node.</summary>
/// <param name="Issued">The number of the fact that the node has issued a new ballot. -1: it has not.</param>
/// <param name="Lost">If the move dooms a role, the first write that will be lost.</param>
internal sealed record LogStep(int After, int[] Letters, int[] Facts, int Issued, Event? Lost, BrokenInvariant? Broken);

/// <summary>Gives nodes and letters their numbers, and computes each step of a node only once.</summary>
internal sealed class LogNodeModel(LogCast cast, LogFacts facts)
{
    private readonly Interner<LogNode> nodes = new();
    private readonly Interner<LogLetter> letters = new();
    private readonly Dictionary<(int Node, LogMove Move, int Letter), LogStep[]> steps = [];
    private readonly Dictionary<(int Node, int Letter), bool> dead = [];

    public LogLetter LetterOf(int letter) => letters[letter];

    public LogNode this[int node] => nodes[node];

    /// <summary>Starts a node for the first time, with an empty disk.</summary>
    public LogStep Start(int place)
    {
        var roles = cast.RolesOf(place).Select(role => (Role: role, Bytes: LogCast.Bytes(cast.Create(place, role))));
        var unborn = new LogNode { Place = place, Roles = [.. roles.Select(each => new LogRoleState(each.Role, each.Bytes, each.Bytes))] };
        return Do(nodes.Id(unborn), LogMove.Crash, -1)[0];
    }

    /// <summary>
    /// Returns first the step in which every write is durable. Then there is one step for each write, in which this write is the first lost
    /// one and its role is doomed.
    /// </summary>
    public LogStep[] Do(int node, LogMove move, int letter)
    {
        if (steps.TryGetValue((node, move, letter), out var known))
            return known;
        var all = new List<LogStep>();
        var writes = 0;
        for (var lost = -1; lost < writes; lost++)
        {
            var cascade = new LogCascade(cast, nodes[node], lost);
            cascade.Run(move, letter < 0 ? null : letters[letter]);
            if (lost < 0)
                writes = cascade.Writes;
            all.Add(Step(cascade));
        }
        known = [.. all];
        steps.Add((node, move, letter), known);
        return known;
    }

    /// <summary>
    /// Returns true if this letter will never have an effect on this node, even after a crash. Then the network may forget the letter.
    /// </summary>
    public bool IsDead(int node, int letter)
    {
        if (dead.TryGetValue((node, letter), out var known))
            return known;
        known = IsDead(nodes[node], letters[letter]);
        dead.Add((node, letter), known);
        return known;
    }

    private bool IsDead(LogNode node, LogLetter letter)
    {
        var its = new Prospects(cast, node, letter);
        return letter.Message switch
        {
            Entries m => m.Last <= node.Snapshot.Slot + (ulong)node.Applied.Count && its.IsIgnored && its.IsIgnoredAfterCrash,
            SnapshotChunk m => m.Slot <= node.Snapshot.Slot,
            Fetch => false,
            ConfirmRead => node.HasRead,
            _ => cast.Check.IsDead(its),
        };
    }

    private LogStep Step(LogCascade cascade) => new(
        nodes.Id(cascade.After()),
        [.. cascade.Letters.Select(letter => letters.Id(letter)).Distinct().Order()],
        [.. cascade.Facts.Select(facts.Id).Distinct().Order()],
        cascade.Issued is { } issued ? facts.Id(issued) : -1,
        cascade.Lost,
        cascade.Broken);

    private sealed class Prospects(LogCast cast, LogNode node, LogLetter letter) : ICheckedLetter
    {
        private readonly LogRoleState? receiver =
            cast.ReceiverOf(letter.Message, isOwn: letter.From == letter.To) is { } role ? node.Find(role) : null;

        public Message Message => letter.Message;

        public bool IsIgnored => receiver is null || IsIgnoredBy(receiver.Live);

        public bool IsIgnoredAfterCrash => receiver is null || IsIgnoredBy(receiver.Journal);

        public Ballot? Ballot => node.Find(cast.Protocol.Leading) is { } leading
            ? ((ILeadingRole)cast.Wake(node.Place, leading.Role, leading.Live)).Ballot
            : null;

        public bool HasProposedChange => node.Changed != Protocol.Ballot.None;

        public bool HasPages => cast.Options.Pages > 0;

        public bool IsSelfSlow => cast.Options.SlowSelf > 0;

        private bool IsIgnoredBy(byte[] state)
        {
            var role = cast.Wake(node.Place, receiver!.Role, state);
            var before = LogCast.Bytes(role);
            var effects = new Effects();
            try
            {
                role.On(cast.Nodes[letter.From], letter.Message, default, effects);
            }
            catch (InvariantException)
            {
                return false;
            }
            foreach (var effect in effects)
            {
                if (effect is not Effect.Send send || !cast.Check.IsRefusal(send.Message, letter.Message))
                    return false;
            }
            return LogCast.Bytes(role).AsSpan().SequenceEqual(before);
        }
    }
}
