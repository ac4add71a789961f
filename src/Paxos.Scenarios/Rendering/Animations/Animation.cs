using System.Text.Json.Serialization;
using Paxos.Scenarios.Invariants;
using Paxos.Scenarios.Playback;

namespace Paxos.Scenarios.Rendering;

/// <summary>
/// A run of a scenario as a series of pictures. The real protocol has run, and all texts are ready. So a page can show the run without
/// knowing the protocol.
/// </summary>
/// <param name="Introduction">The lines of the introduction, without the source at its end.</param>
/// <param name="Protocol"><c>paxos</c> or <c>raft</c>. Null: the scenario is about one decision.</param>
/// <param name="Steps">The lines of the scenario, without comments.</param>
internal sealed record Animation(
    string Title,
    IReadOnlyList<string> Introduction,
    string? Protocol,
    IReadOnlyList<AnimatedNode> Nodes,
    IReadOnlyList<string> Steps,
    IReadOnlyList<Frame> Frames)
{
    /// <summary>The result of a visitor's run so far. It belongs to no frame, because the run can always go on.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Result { get; init; }

    /// <summary>
    /// Plays all steps. A step that has no effect is a frame that says so, because a visitor may try anything.
    /// </summary>
    /// <param name="messages">How many messages the nodes may send.</param>
    /// <exception cref="ScenarioException">The nodes have sent more messages.</exception>
    /// <exception cref="OperationCanceledException"/>
    public static Animation Of(Scenario scenario, int messages, CancellationToken cancellation) =>
        From(scenario, Film(scenario, messages, cancellation));

    /// <summary>Plays all steps, and tells the result in the last frame.</summary>
    /// <inheritdoc cref="Of"/>
    public static Animation OfLesson(Scenario scenario, int messages, CancellationToken cancellation)
    {
        var camera = Film(scenario, messages, cancellation);
        camera.Conclude();
        return From(scenario, camera);
    }

    /// <summary>Plays all steps, and sets the <see cref="Result"/>.</summary>
    /// <inheritdoc cref="Of"/>
    public static Animation OfVisitor(Scenario scenario, int messages, CancellationToken cancellation)
    {
        var camera = Film(scenario, messages, cancellation);
        return From(scenario, camera) with { Result = camera.TellResult() };
    }

    private static Camera Film(Scenario scenario, int messages, CancellationToken cancellation)
    {
        var camera = new Camera(scenario);
        scenario.Observe(new RunLimits(messages, cancellation), camera.See);
        return camera;
    }

    private static Animation From(Scenario scenario, Camera camera)
    {
        return new Animation(
            scenario.Title,
            [.. scenario.Introduction.TakeWhile(line => !line.StartsWith("Source:", StringComparison.Ordinal))],
            scenario.Protocol,
            [.. scenario.Nodes.Select(node => new AnimatedNode($"{node}", scenario.Configuration.IndexOfVoter(node) >= 0))],
            [.. scenario.Steps.Select(step => step.Text)],
            camera.Frames);
    }
}

internal sealed record AnimatedNode(string Id, bool Votes);

/// <summary>What happened since the frame before.</summary>
/// <param name="Step">The number of the step. 0: the beginning.</param>
/// <param name="Line">
/// The lines of all frames up to this one are a scenario that ends here. A step that takes several frames has another line in each.
/// </param>
/// <param name="Comments">The comments of the scenario about this step.</param>
/// <param name="Sentences">What happened, and why.</param>
/// <param name="Arrived">The messages that have arrived.</param>
/// <param name="Lost">The messages that will never arrive.</param>
/// <param name="Delayed">All messages that are delayed now.</param>
/// <param name="Sent">The messages that have left a node. Some of them may be lost already.</param>
/// <param name="Nodes">The nodes whose state has changed. In the first frame: all nodes.</param>
/// <param name="Chosen">
/// For one decision: the value that a majority of disks holds at one ballot, even if no node knows this yet.
/// </param>
internal sealed record Frame(
    int Step,
    string Line,
    IReadOnlyList<string> Comments,
    IReadOnlyList<string> Sentences,
    IReadOnlyList<int> Arrived,
    IReadOnlyList<int> Lost,
    IReadOnlyList<int> Delayed,
    IReadOnlyList<AnimatedMessage> Sent,
    IReadOnlyList<NodePicture> Nodes,
    Fact? Chosen)
{
    /// <summary>The nodes of the majority on which a node has just relied.</summary>
    public IReadOnlyList<string> Majority { get; init; } = [];

    /// <summary>The pairs of nodes between which all messages are lost.</summary>
    public IReadOnlyList<IReadOnlyList<string>> Cut { get; init; } = [];

    /// <summary>The step had no effect.</summary>
    public bool IsIdle { get; init; }

    /// <summary>What is wrong, if the protocol has broken a promise. This only happens if the protocol has a mistake.</summary>
    public string? Broken { get; init; }
}

/// <param name="Label">The kind, such as Prepare. Answers with yes or no say which.</param>
/// <param name="Ballot">The ballot or the term of the message.</param>
/// <param name="Value">The value or the entries that the message carries.</param>
/// <param name="Text">The whole message.</param>
/// <param name="Selector">Selects this message in a line such as <c>drop Prepare a->b</c>.</param>
internal sealed record AnimatedMessage(
    int Id, string From, string To, string Label, string? Ballot, string? Value, string Text, string Selector);

/// <param name="Standing">How the node takes part in elections, such as "leads". Null: there are no leaders, or the node is down.</param>
/// <param name="Memory">What the node forgets in a crash.</param>
/// <param name="Disk">What survives a crash, without the log.</param>
/// <param name="Writing">What is not on disk yet.</param>
/// <param name="Log">The last slots of the log on disk.</param>
internal sealed record NodePicture(
    string Id,
    bool IsUp,
    string? Standing,
    IReadOnlyList<Fact> Memory,
    IReadOnlyList<Fact> Disk,
    IReadOnlyList<string> Writing,
    IReadOnlyList<SlotPicture> Log);

/// <param name="Ballot">The ballot or the term of the entry. Null: the node only knows that the entry is chosen.</param>
/// <param name="IsChosen">A quorum of disks holds the entry, even if no node knows this yet.</param>
/// <param name="IsApplied">This node has applied the entry.</param>
internal sealed record SlotPicture(ulong Slot, string? Ballot, string Text, bool IsChosen, bool IsApplied);
