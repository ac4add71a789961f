namespace Paxos.Actors.State;

/// <summary>What the status says about the decisions. No protocol depends on it. Any thread may use it.</summary>
internal sealed class ReportedDecisionState(DecisionBoard board)
{
    /// <summary>What the import waits for, or null.</summary>
    public string? ImportNotice { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    public string? Notice => ImportNotice ?? board.Store.CopyWait;
}
