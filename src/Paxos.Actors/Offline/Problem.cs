namespace Paxos.Actors.Offline;

/// <summary>Damage in a data directory.</summary>
/// <param name="What">Names the file, and says what is wrong with it.</param>
/// <param name="WayOut">Says what to do.</param>
/// <param name="Loses">What a new cluster would lack because of the damage. Null: nothing.</param>
internal sealed record Problem(string What, string WayOut, string? Loses = null)
{
    /// <summary>False: the directory is as it should be, but it alone is not enough for a new cluster.</summary>
    public bool IsDamage { get; init; } = true;
}
