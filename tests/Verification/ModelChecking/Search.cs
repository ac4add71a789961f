using System.Diagnostics;
using Paxos.Scenarios.Invariants;

namespace Paxos.Verification.ModelChecking;

/// <summary>Visits every state that a model can reach, breadth first.</summary>
internal abstract class Search(int width, int maxStates, IProgress<CheckProgress>? progress)
{
    private const int ProgressEvery = 100_000;

    private int current;

    protected StateTable States { get; } = new(width);

    protected BrokenInvariant? Broken { get; set; }

    /// <summary>The last state that was expanded. A broken invariant was broken by a move from here.</summary>
    protected int Last => current - 1;

    protected long Transitions { get; private set; }

    protected int Depth { get; private set; }

    protected TimeSpan Elapsed { get; private set; }

    protected bool IsComplete => Broken is null && current == States.Count;

    protected abstract void Expand(ReadOnlySpan<int> state);

    // Returns true if the state is new.
    protected bool Reach(ReadOnlySpan<int> state)
    {
        Transitions++;
        return States.Add(state, current);
    }

    protected void Visit(ReadOnlySpan<int> first)
    {
        var since = Stopwatch.GetTimestamp();
        States.Add(first, -1);
        var levelEnd = 1;
        for (current = 0; current < States.Count && States.Count < maxStates && Broken is null; current++)
        {
            if (current == levelEnd)
            {
                Depth++;
                levelEnd = States.Count;
            }
            if (current % ProgressEvery == ProgressEvery - 1)
                progress?.Report(new CheckProgress(States.Count, States.Count - current, Depth));
            Expand(States[current]);
        }
        Elapsed = Stopwatch.GetElapsedTime(since);
    }
}

internal abstract class DescribedSearch<TMove>(int width, int maxStates, IProgress<CheckProgress>? progress) : Search(width, maxStates, progress)
{
    // The search looks for the move that leads to this state. Empty: it looks for the move that breaks an invariant.
    private int[]? wanted;
    private string? words;

    protected bool IsDescribing => wanted is not null;

    protected abstract BrokenInvariant? Judge(ReadOnlySpan<int> state);

    protected abstract string Describe(TMove move);

    protected void Reach(ReadOnlySpan<int> state, BrokenInvariant? broken, TMove move)
    {
        if (wanted is null)
        {
            if (Broken is null)
                Broken = Reach(state) ? broken ?? Judge(state) : broken;
        }
        else if (words is null && (wanted.Length == 0 ? (broken ?? Judge(state)) is not null : state.SequenceEqual(wanted)))
        {
            words = Describe(move);
        }
    }

    protected LogViolation? Violation()
    {
        if (Broken is null)
            return null;
        // The table has only the parent of each state, so the moves are found again by trying them all.
        var path = new Stack<int[]>();
        path.Push([]);
        for (var state = Last; States.ParentOf(state) >= 0; state = States.ParentOf(state))
            path.Push([.. States[state]]);
        var moves = new List<string>();
        var before = States[0].ToArray();
        foreach (var state in path)
        {
            (wanted, words) = (state, null);
            Expand(before);
            moves.Add(words ?? throw new InvalidOperationException("The move that led to a state was not found again."));
            before = state;
        }
        return new LogViolation(Broken, moves);
    }
}

/// <summary>A broken invariant, and a shortest path to it, one line for each move.</summary>
internal sealed record LogViolation(BrokenInvariant Broken, IReadOnlyList<string> Moves)
{
    public Invariant Invariant => Broken.Invariant;

    public override string ToString() => $"{Broken}\nThe shortest way there:\n{string.Join('\n', Moves)}\n";
}
