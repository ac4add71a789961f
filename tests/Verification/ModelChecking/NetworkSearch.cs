namespace Paxos.Verification.ModelChecking;

/// <summary>
/// Searches the states of nodes and of the messages between them. A state has one number for each node, one for the set of messages to
/// each node, one for the facts, and the number of crashes.
/// </summary>
internal abstract class NetworkSearch<TMove>(int nodes, int maxStates, IProgress<CheckProgress>? progress)
    : DescribedSearch<TMove>(Width(nodes), maxStates, progress)
{
    private readonly LetterSets sets = new();

    protected int Nodes => nodes;

    /// <summary>The index of the facts in a state.</summary>
    protected int Facts => 2 * nodes;

    /// <summary>The index of the number of crashes in a state.</summary>
    protected int Crashes => 2 * nodes + 1;

    /// <summary>The state that the current transition builds.</summary>
    protected int[] Next { get; } = new int[Width(nodes)];

    protected ReadOnlySpan<int> MessagesTo(int place, ReadOnlySpan<int> state) => sets[state[nodes + place]];

    /// <summary>Begins <see cref="Next"/> as a copy of this state in which one node has changed.</summary>
    protected void BeginNext(ReadOnlySpan<int> state, int place, int node, bool isCrash)
    {
        state.CopyTo(Next);
        Next[place] = node;
        if (isCrash)
            Next[Crashes]++;
    }

    /// <summary>Returns false if the message is in the network already.</summary>
    protected bool AddMessage(int to, int message)
    {
        // Add would keep a cache entry for each message that is sent again.
        if (sets.Contains(Next[nodes + to], message))
            return false;
        Next[nodes + to] = sets.Add(Next[nodes + to], message);
        return true;
    }

    protected void RemoveDeadMessages(int place)
    {
        foreach (var message in MessagesTo(place, Next))
        {
            if (IsDead(place, message))
                Next[nodes + place] = sets.Remove(Next[nodes + place], message);
        }
    }

    /// <summary>Returns true if the message can have no effect in <see cref="Next"/> or any later state.</summary>
    protected abstract bool IsDead(int place, int message);

    private static int Width(int nodes) => 2 * nodes + 2;
}
