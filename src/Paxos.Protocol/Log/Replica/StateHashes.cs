namespace Paxos.Protocol.Log;

/// <summary>
/// Remembers the last values of <see cref="IStateMachine.StateHash"/>, because only the current one can be computed. They are not part of
/// the replicated state.
/// </summary>
internal sealed class StateHashes(IStateMachine machine)
{
    private const int MaxKept = 16;

    private readonly List<(ulong Slot, ulong Hash)> kept = [];

    /// <summary>Returns the hash after this slot, or null if it was not kept.</summary>
    public ulong? At(ulong slot) => kept.FindLastIndex(each => each.Slot == slot) is >= 0 and var index ? kept[index].Hash : null;

    /// <summary>Computes and keeps the hash of the current state, unless it is known already.</summary>
    public void Keep(ulong appliedSlot)
    {
        if ((kept.Count > 0 && kept[^1].Slot == appliedSlot) || Compute() is not { } hash)
            return;
        kept.Add((appliedSlot, hash));
        if (kept.Count > MaxKept)
            kept.RemoveAt(0);
    }

    /// <summary>The last exception of the state machine's hash, or null.</summary>
    public Exception? Failure { get; private set; }

    /// <summary>Returns the hash of the current state. Null: the state machine has none, or has thrown an exception.</summary>
    public ulong? Compute()
    {
        try
        {
            return machine.StateHash;
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            // The hash only warns, so a bug in it must not stop the log.
            Failure = e;
            return null;
        }
    }
}
