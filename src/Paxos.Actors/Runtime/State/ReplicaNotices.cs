namespace Paxos.Actors.State;

/// <summary>What an operator should know about the replica of one group.</summary>
internal sealed record ReplicaNotices
{
    /// <summary>Names the members whose results differ from those of this replica, which may be the right one.</summary>
    public string? OtherResults { get; init; }

    /// <summary>Names the members that have the same results, but another hash of the state.</summary>
    public string? OtherState { get; init; }

    /// <summary>Names the settings of this node that are not in force.</summary>
    public string? OtherSettings { get; init; }

    public string? NoSnapshot { get; init; }

    /// <summary>Says that the state has another hash than it had before its snapshot.</summary>
    public string? ChangedByRestore { get; init; }

    public bool HasDiverged { get; init; }

    public bool Differs => HasDiverged || OtherResults is not null || OtherState is not null;

    public IEnumerable<string> All => new[] { OtherResults, OtherState, OtherSettings, NoSnapshot, ChangedByRestore }.OfType<string>();
}
