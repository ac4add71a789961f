namespace Paxos.TestKit.Clusters;

/// <summary>How a call of the load has ended.</summary>
public enum LoadOutcome
{
    Succeeded,

    /// <summary>Paxos has refused a call of the operation, and has applied none of the writes that it awaited before.</summary>
    Failed,

    /// <summary>The operation timed out, was canceled, or died with its process. It may take effect, before or after that.</summary>
    Unknown,
}

/// <summary>One call of the operation that a spec has given as its load.</summary>
/// <param name="Node">The node or app on which the call ran.</param>
/// <param name="Number">Counts the calls of all nodes and explorations in a run, from 1.</param>
/// <param name="Error">Null: the call has succeeded, has died with its process, or has not ended.</param>
public sealed record LoadCall(string Node, int Number, LoadOutcome Outcome, Exception? Error);

/// <summary>What has happened during random faults with load.</summary>
public sealed class Exploration
{
    internal Exploration(IReadOnlyList<string> faults, IReadOnlyList<LoadCall> calls) => (Faults, Calls) = (faults, calls);

    /// <summary>One line for each fault.</summary>
    public IReadOnlyList<string> Faults { get; }

    /// <summary>In the order of their numbers.</summary>
    public IReadOnlyList<LoadCall> Calls { get; }

    public IReadOnlyList<LoadCall> Succeeded => With(LoadOutcome.Succeeded);

    public IReadOnlyList<LoadCall> Failed => With(LoadOutcome.Failed);

    public IReadOnlyList<LoadCall> Unknown => With(LoadOutcome.Unknown);

    private List<LoadCall> With(LoadOutcome outcome) => [.. Calls.Where(call => call.Outcome == outcome)];
}
