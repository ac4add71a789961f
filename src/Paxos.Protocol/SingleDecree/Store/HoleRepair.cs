namespace Paxos.Protocol.SingleDecree;

/// <summary>The host must send <see cref="Learn"/> for this name to all other members.</summary>
internal sealed record ValueWanted(string Name) : Effect.Told;

/// <summary>No member has answered, so the host must begin an ordinary read of this name. The read finishes its instance.</summary>
internal sealed record ReadWanted(string Name) : Effect.Told;

/// <summary>Asks other nodes for the values of a store's holes. The answers reach <see cref="StoreLearner.Learn"/> as usual.</summary>
/// <remarks>Invariant: only a chosen value fills a hole. A value that a node has merely accepted may be that of a loser.</remarks>
internal sealed class HoleRepair(IChosenStore store)
{
    // Each member answers each name, so this limits the bytes of the answers.
    private const int MaxAsked = 64;

    private List<string> asked = [];

    // The number of holes that have had their turn in vain. They must not keep the later ones from being repaired.
    private int skipped;

    /// <summary>Asks for further holes if the last ones are filled. Call it after each step of the learner.</summary>
    public void Continue(Effects effects)
    {
        var holes = store.Holes;
        if (holes.Count > 0 && !holes.Intersect(asked).Any())
            Ask(holes, effects);
        else if (holes.Count == 0)
            asked.Clear();
    }

    /// <summary>Call it at intervals while the store has holes.</summary>
    public void OnRetry(Effects effects)
    {
        var holes = store.Holes;
        foreach (var name in holes.Intersect(asked))
        {
            effects.Tell(new ReadWanted(name));
            skipped++;
        }
        Ask(holes, effects);
    }

    private void Ask(IReadOnlyList<string> holes, Effects effects)
    {
        if (skipped >= holes.Count)
            skipped = 0;
        asked = [.. holes.Skip(skipped).Take(MaxAsked)];
        foreach (var name in asked)
            effects.Tell(new ValueWanted(name));
    }
}
