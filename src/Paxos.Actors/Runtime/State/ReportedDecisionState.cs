namespace Paxos.Actors.State;

/// <summary>What the status and its readiness say about the decisions. No protocol depends on it. Any thread may use it.</summary>
internal sealed class ReportedDecisionState(DecisionBoard board)
{
    /// <summary>True if the node had a store at its start. It is then not ready until it has opened the store.</summary>
    public bool HadStore { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>What the import waits for, or null.</summary>
    public string? ImportNotice { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    public string? Notice => ImportNotice ?? board.Store.CopyWait;

    public string? WhyNotReady =>
        board.Store.Trouble ?? (HadStore && board.Known is null ? "This node is opening its store of decisions." : null);
}
