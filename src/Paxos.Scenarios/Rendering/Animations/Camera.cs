using Paxos.Protocol;
using Paxos.Protocol.Charts;
using Paxos.Protocol.Log;
using Paxos.Scenarios.Invariants;
using Paxos.Scenarios.Playback;

namespace Paxos.Scenarios.Rendering;

/// <summary>Makes a frame of each moment of a run.</summary>
internal sealed class Camera(Scenario scenario)
{
    private readonly List<Frame> frames = [];
    private readonly Dictionary<NodeId, Film> nodes = scenario.Nodes.ToDictionary(node => node, _ => new Film(scenario.Log?.Protocol));
    private readonly Narrator narrator = Narrator.For(scenario);

    // The comments of steps that are not in a frame yet.
    private readonly List<string> comments = [];
    private Dictionary<Packet, int> inFlight = new(ReferenceEqualityComparer.Instance);
    private int lastMessage;
    private int lastStep;

    public IReadOnlyList<Frame> Frames => frames;

    public void See(Moment moment)
    {
        if (moment.Number > lastStep)
            comments.AddRange(scenario.Steps[moment.Number - 1].Comments);
        lastStep = moment.Number;
        // An expectation that is met and a state at the beginning have no frame of their own.
        if (moment.Turns is [{ Cause: Cause.Noted { Text: "it is so" or "it begins with this journal" } }])
        {
            frames[^1] = frames[^1] with { Line = $"{frames[^1].Line}\n{moment.Line}" };
            return;
        }
        var (sent, lost, arrived) = Follow(moment);
        frames.Add(new Frame(
            moment.Number,
            moment.Line,
            [.. comments],
            narrator.Tell(moment),
            arrived,
            lost,
            [.. moment.Network.Delayed.Select(packet => inFlight[packet])],
            sent,
            [.. moment.Nodes.Select(node => nodes[node.Node].Develop(node, moment)).OfType<NodePicture>()],
            moment.Decision is { } decision ? new Fact("chosen", ChartWords.Cut($"{decision.Value}"), $"{decision.Ballot}") : null)
        {
            Majority = [.. narrator.Majority.Select(node => $"{node}")],
            Cut = [.. moment.CutLinks.Where(link => link.From.CompareTo(link.To) < 0).Select(link => (string[])[$"{link.From}", $"{link.To}"])],
            IsIdle = moment.Turns is [{ Cause: Cause.Noted { Text: var text } }] && text.StartsWith("nothing happens", StringComparison.Ordinal),
            Broken = moment.Broken?.What,
        });
        comments.Clear();
    }

    /// <summary>Ends the last frame in which something happens with the remaining comments and the result of the run.</summary>
    public void Conclude()
    {
        var last = frames.FindLastIndex(frame => !frame.IsIdle);
        string[] remarks = comments.Count > 0 ? [string.Join(' ', comments)] : [];
        frames[last] = frames[last] with { Sentences = [.. frames[last].Sentences, .. remarks, narrator.TellResult()] };
    }

    public string TellResult() => narrator.TellResult();

    /// <summary>Finds out which messages were sent, which were lost, and which have arrived.</summary>
    private (List<AnimatedMessage> Sent, List<int> Lost, List<int> Arrived) Follow(Moment moment)
    {
        var (sent, lost, arrived) = (new List<AnimatedMessage>(), new List<int>(), new List<int>());
        var dropped = moment.Turns.Select(turn => turn.Cause).OfType<Cause.Lost>().Select(cause => cause.Packet)
            .ToHashSet<Packet>(ReferenceEqualityComparer.Instance);
        var now = new Dictionary<Packet, int>(ReferenceEqualityComparer.Instance);
        foreach (var packet in moment.Network.InFlight)
            now.Add(packet, inFlight.TryGetValue(packet, out var id) ? id : Send(packet));
        foreach (var (packet, id) in inFlight.Where(each => !now.ContainsKey(each.Key)))
            (dropped.Contains(packet) ? lost : arrived).Add(id);
        // A message on a cut link never gets into the network.
        foreach (var turn in moment.Turns)
        {
            foreach (var cut in turn.Outcomes.OfType<Outcome.Sends>().Where(outcome => outcome.IsLost))
                lost.Add(Send(new Packet(ChartLayout.PlaceOf(turn.Cause)!.Value.Node, cut.To, cut.Message)));
        }
        inFlight = now;
        return (sent, lost, arrived);

        int Send(Packet packet)
        {
            sent.Add(new AnimatedMessage(
                ++lastMessage,
                $"{packet.From}",
                $"{packet.To}",
                MessageWords.LabelOf(packet.Message),
                MessageWords.BallotOf(packet.Message),
                MessageWords.ValueOf(packet.Message) is { } value ? ChartWords.Cut(value) : null,
                ChartWords.Say(packet.Message),
                SelectorOf(packet)));
            return lastMessage;
        }
    }

    // A longer text does not fit a line of a scenario file.
    private static string SelectorOf(Packet packet) =>
        $"{packet}" is { Length: < ScenarioParser.MaxLine - 50 } text ? text : $"{packet.Kind} {packet.From}->{packet.To}";

    /// <summary>The pictures of one node.</summary>
    /// <param name="protocol">Null: the scenario is about one decision.</param>
    private sealed class Film(TestedProtocol? protocol)
    {
        // Enough for a picture. A long log in each frame would make the animation large.
        private const int MaxSlots = 16;

        private readonly DiskContents disk = new();
        private readonly Dictionary<Entry, string> texts = [];
        private NodePicture? last;
        private int events;

        /// <summary>Returns null if the node looks as before.</summary>
        public NodePicture? Develop(NodeState node, Moment moment)
        {
            for (; events < node.Journal.Count; events++)
            {
                if (protocol is null)
                    disk.Read(node.Journal[events]);
                else
                    protocol.Read(node.Journal[events], disk);
            }
            var picture = new NodePicture(
                $"{node.Node}",
                node.IsUp,
                node.Standing,
                [.. node.Memory.Select(Short)],
                [.. disk.Facts.Select(Short)],
                [.. node.Pending.Select(ChartWords.Say)],
                [
                    .. disk.Log.TakeLast(MaxSlots).Select(slot => new SlotPicture(
                        slot.Key, slot.Value.Ballot, TextOf(slot.Value.Entry), moment.ChosenAt(slot.Key) == slot.Value.Entry, slot.Key <= node.Applied)),
                ]);
            if (last is not null && Equal(last, picture))
                return null;
            return last = picture;
        }

        private static Fact Short(Fact fact) => fact with { Value = fact.Value is null ? null : ChartWords.Cut(fact.Value) };

        // The same entry is in many frames.
        private string TextOf(Entry entry)
        {
            if (!texts.TryGetValue(entry, out var text))
                texts.Add(entry, text = ChartWords.Cut(LogWords.Say(entry)));
            return text;
        }

        private static bool Equal(NodePicture one, NodePicture other) =>
            one.IsUp == other.IsUp
            && one.Standing == other.Standing
            && one.Memory.SequenceEqual(other.Memory)
            && one.Disk.SequenceEqual(other.Disk)
            && one.Writing.SequenceEqual(other.Writing)
            && one.Log.SequenceEqual(other.Log);
    }
}
