namespace Paxos.Hosting;

/// <summary>The settings of self-healing, the same on all nodes. If a property is null, the app's HOCON or else the default applies.</summary>
public sealed class PaxosHealingOptions
{
    /// <summary>True by default, so setting <see cref="PaxosOptions.Healing"/> turns self-healing on.</summary>
    public bool Enabled { get; set; } = true;

    /// <summary>The wanted number of voters, an odd number. The default is 3.</summary>
    public int? Voters { get; set; }

    /// <summary>The number of further nodes that become learners. The default is 2.</summary>
    public int? MaxLearners { get; set; }

    /// <summary>An empty node replaces the member with its id when that has been silent for this long. The default is 10 seconds.</summary>
    public TimeSpan? ReplaceAfter { get; set; }

    /// <summary>A learner takes the place of a voter that has been silent for this long. The default is 2 minutes.</summary>
    public TimeSpan? EvictAfter { get; set; }

    /// <summary>A node must answer for this long before it is added or gets a vote. The default is 3 seconds.</summary>
    public TimeSpan? StableAfter { get; set; }

    internal object ToSettings() => Hocon.Settings(
        ("enabled", Enabled),
        ("voters", Voters),
        ("max-learners", MaxLearners),
        ("replace-after", Hocon.Duration(ReplaceAfter)),
        ("evict-after", Hocon.Duration(EvictAfter)),
        ("stable-after", Hocon.Duration(StableAfter)));
}
