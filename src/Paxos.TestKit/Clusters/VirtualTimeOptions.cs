namespace Paxos.TestKit.Clusters;

/// <summary>How <see cref="VirtualTime"/> runs a spec.</summary>
public sealed record VirtualTimeOptions
{
    public int FirstSeed { get; init; } = 1;

    /// <summary>The number of runs, at least 1. Their seeds count up from <see cref="FirstSeed"/>.</summary>
    public int Seeds { get; init; } = 1;

    /// <summary>A run fails if it has not ended after this virtual time.</summary>
    public TimeSpan TimeLimit { get; init; } = TimeSpan.FromHours(1);

    /// <inheritdoc cref="Runtime.RunOptions.TakesPoolQueue"/>
    internal bool TakesPoolQueue { get; init; } = true;
}
