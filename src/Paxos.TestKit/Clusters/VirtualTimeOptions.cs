namespace Paxos.TestKit.Clusters;

/// <summary>How <see cref="VirtualTime"/> runs a spec.</summary>
public sealed record VirtualTimeOptions
{
    public int FirstSeed { get; init; } = 1;

    /// <summary>The number of runs, at least 1. Their seeds count up from <see cref="FirstSeed"/>.</summary>
    public int Seeds { get; init; } = 1;

    /// <summary>A run fails if it has not ended after this virtual time.</summary>
    public TimeSpan TimeLimit { get; init; } = TimeSpan.FromHours(1);

    /// <summary>
    /// Gets the log of the run that has failed, or else of the last one, line by line. If all seeds pass, it then gets what they have
    /// covered, and any warnings. Null: after random faults, those last lines go to the standard error. A long spec also writes
    /// a line about its progress every 20 real seconds, both here and to the standard error.
    /// </summary>
    public Action<string>? Output { get; init; }

    /// <summary>
    /// True by default: a seed that fails runs a second time, and the failure says if the two runs differ. If they are equal, the seed runs
    /// again with fewer and shorter random faults.
    /// </summary>
    public bool RepeatsFailedSeed { get; init; } = true;

    /// <summary>How often a failed seed may run again with fewer or shorter random faults. 0: never.</summary>
    public int MaxShrinkRuns { get; init; } = 24;

    /// <inheritdoc cref="Runtime.RunOptions.TakesPoolQueue"/>
    internal bool TakesPoolQueue { get; init; } = true;

    /// <summary>The real time between two lines about the progress.</summary>
    internal TimeSpan ProgressInterval { get; init; } = TimeSpan.FromSeconds(20);

    /// <summary>False: only <see cref="Output"/> gets those lines.</summary>
    internal bool PrintsProgress { get; init; } = true;
}
