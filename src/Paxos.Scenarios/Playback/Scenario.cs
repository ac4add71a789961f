using System.Collections.Immutable;
using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.Scenarios.Invariants;

namespace Paxos.Scenarios.Playback;

/// <summary>
/// A scenario file: steps such as proposals, lost messages and crashes, and the expected course below the line <c>----</c>.
/// </summary>
internal sealed class Scenario
{
    public const string Separator = "----";

    internal Scenario(string fileName, string source)
    {
        FileName = fileName;
        Source = source;
    }

    public string FileName { get; }

    /// <summary>The first comment of the file.</summary>
    public string Title { get; internal init; } = "";

    /// <summary>The other comments above the line that names the nodes.</summary>
    public IReadOnlyList<string> Introduction { get; internal init; } = [];

    /// <summary>The line that names the nodes.</summary>
    internal string Head { get; init; } = "";

    public required Configuration Configuration { get; init; }

    /// <summary>The protocol of the log, <c>paxos</c> or <c>raft</c>. Null: the scenario is about one decision.</summary>
    public string? Protocol => Log?.Protocol.Name;

    // Null if the scenario is about one decision.
    internal LogSetup? Log { get; init; }

    /// <summary>True if the nodes are empty founders, and have neither a decision nor a log.</summary>
    internal bool IsFounding { get; init; }

    /// <summary>All nodes, the members first.</summary>
    public IReadOnlyList<NodeId> Nodes => [.. Configuration.Everyone, .. Log?.Outside ?? []];

    public required IReadOnlyList<Step> Steps { get; init; }

    /// <summary>The expected course. Null: the file has none.</summary>
    public string? Expected { get; internal init; }

    /// <summary>The file above the separator.</summary>
    public string Source { get; }

    /// <exception cref="ScenarioException">The text is not a scenario.</exception>
    public static Scenario Parse(string text, string fileName) => new ScenarioParser(fileName, null).Parse(text);

    /// <summary>Reads a scenario of a log for this protocol, whatever the file says.</summary>
    /// <exception cref="ScenarioException">The text is not a scenario, or only makes sense with another protocol.</exception>
    internal static Scenario Parse(string text, string fileName, TestedProtocol protocol) =>
        new ScenarioParser(fileName, protocol).Parse(text);

    /// <summary>Plays the steps on the real roles, up to the end or the first broken invariant.</summary>
    /// <exception cref="ScenarioException">A step has no effect, or an expectation is not met.</exception>
    public ScenarioRun Run() => CreateRunner(RunLimits.Default).Run();

    /// <summary>Returns the same steps for a log with this protocol.</summary>
    /// <exception cref="ScenarioException">The scenario names messages or terms of another protocol, or is not about a log.</exception>
    /// <exception cref="ArgumentException">There is no protocol with this name.</exception>
    public Scenario For(string protocol) => Parse(
        Source,
        FileName,
        TestedProtocol.Find(protocol) ?? throw new ArgumentException($"'{protocol}' is no protocol. The protocols: {TestedProtocol.Names}."));

    /// <summary>
    /// Plays all steps, also those that were written for another protocol. The run notes a step without an effect, an unmet expectation and
    /// a broken invariant, and goes on.
    /// </summary>
    public ScenarioRun Observe() => CreateRunner(RunLimits.Default).Run(isStrict: false);

    /// <inheritdoc cref="Observe()"/>
    /// <exception cref="ScenarioException">The run needs more than the limits allow.</exception>
    internal ScenarioRun Observe(RunLimits limits, Action<Moment> watch) => CreateRunner(limits).Run(isStrict: false, watch);

    private ScenarioRunner CreateRunner(RunLimits limits) =>
        IsFounding ? new FoundingRunner(this, new Network(limits))
        : Log is null ? new DecreeRunner(this, limits)
        : new LogRunner(this, Log, limits);

    public string WithCourse(string course) => $"{Source}{Separator}\n{course}";
}

/// <param name="Outside">Nodes that run, but are not members yet.</param>
/// <param name="ChunkBytes">The size of a snapshot chunk.</param>
internal sealed record LogSetup(TestedProtocol Protocol, LogOptions Options, ImmutableArray<NodeId> Outside, int ChunkBytes)
{
    /// <summary>False: a node that wants to lead asks for votes at once.</summary>
    public bool HasPreVotes { get; init; } = true;

    /// <summary>False: each command has a key of its own, so the log has no entries that open sessions.</summary>
    public bool HasSessions { get; init; } = true;

    /// <summary>True: the nodes take each other to be far away, so followers vouch for their reads.</summary>
    public bool IsDistant { get; init; }
}

/// <summary>Ends a run that takes too long.</summary>
/// <param name="Messages">How many messages the nodes may send.</param>
internal sealed record RunLimits(int Messages, CancellationToken Cancellation)
{
    /// <summary>More messages mean that the roles send them in an endless loop.</summary>
    public static readonly RunLimits Default = new(100_000, CancellationToken.None);
}

internal sealed class RunTooLongException(string message) : Exception(message);

/// <summary>A scenario file is invalid, or a step has no effect. The message names the file and the line.</summary>
internal class ScenarioException(string fileName, int line, string problem) : Exception($"{fileName}:{line}: {problem}")
{
    public string FileName { get; } = fileName;

    public int Line { get; } = line;

    /// <summary>The message without the file, the line and the command.</summary>
    public string Reason { get; init; } = problem;
}

/// <summary>An expectation of a scenario is not met.</summary>
internal sealed class ExpectationException(string fileName, int line, string problem) : ScenarioException(fileName, line, problem);
