namespace Paxos.Verification.ModelChecking;

/// <summary>
/// Finds answers that cannot affect a player any more, for example because they belong to an old ballot. Without them, more states are
/// equal. This is sound only if a dead letter never has an effect again. The check verifies this after each step of the player.
/// </summary>
internal sealed class DeadLetters(PlayerTable table)
{
    private readonly List<Fate> fates = [];

    public bool IsDead(int shell, int acceptor, int letter)
    {
        var fate = FateOf(shell);
        if (!fate.Known.TryGetValue((acceptor, letter), out var isDead))
        {
            isDead = DoesNothing(shell, acceptor, letter);
            if (isDead)
                Bury(shell, acceptor, letter);
            else
                fate.Known[(acceptor, letter)] = false;
        }
        return isDead;
    }

    public void AddStep(int before, int after)
    {
        if (before == after || !FateOf(before).Next.Add(after))
            return;
        foreach (var ((acceptor, letter), isDead) in FateOf(before).Known.ToArray())
        {
            if (isDead)
                Bury(after, acceptor, letter);
        }
    }

    private void Bury(int shell, int acceptor, int letter)
    {
        var fate = FateOf(shell);
        if (fate.Known.TryGetValue((acceptor, letter), out var isDead) && isDead)
            return;
        if (!DoesNothing(shell, acceptor, letter))
            throw new DeadLetterRevivedException();
        fate.Known[(acceptor, letter)] = true;
        foreach (var next in fate.Next.ToArray())
            Bury(next, acceptor, letter);
    }

    private bool DoesNothing(int shell, int acceptor, int letter)
    {
        var steps = table.Do(shell, new Cue(Act.Receive, acceptor, letter));
        return steps.Length == 0 || steps[0].IsIdle(shell);
    }

    private Fate FateOf(int shell)
    {
        while (fates.Count <= shell)
            fates.Add(new Fate());
        return fates[shell];
    }

    private sealed class Fate
    {
        public Dictionary<(int Acceptor, int Letter), bool> Known { get; } = [];

        public HashSet<int> Next { get; } = [];
    }
}

internal sealed class DeadLetterRevivedException : Exception;
