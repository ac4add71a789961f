using Akka.Event;
using Paxos.Remoting;

namespace Paxos.Actors.Monitoring;

/// <summary>The subject of a notice. The status lists the topics in this order.</summary>
/// <remarks>Each topic up to <see cref="Info"/> is a label of a metric, so its name must stay. Only the log has the last topic.</remarks>
internal enum NoticeTopic
{
    Storage,
    Journal,
    UnwrittenMembers,
    Peers,
    Quarantines,
    Damage,
    DroppedMessages,
    KeptStates,
    ClosedGroups,
    Disk,
    Quota,
    Ranges,
    Replicas,
    Rollout,
    Snapshots,
    Upkeep,
    Roles,
    Certificates,
    Values,
    Configuration,

    /// <summary>The metric counts a notice here when its <see cref="Notice.AlertsFor"/> is over.</summary>
    Info,
    Healing,
}

/// <summary>A condition of the node that an operator should know of.</summary>
/// <param name="Key">Identifies the condition within its topic. A notice whose key is raised already is not logged again.</param>
/// <param name="Text">Names the cause and the remedy.</param>
internal sealed record Notice(string Key, string Text)
{
    private const int MaxCharactersOfMessage = 1000;

    /// <summary>Creates a notice whose text is its key.</summary>
    public Notice(string text)
        : this(text, text)
    {
    }

    /// <summary>False: the notice appears only in the log.</summary>
    public bool IsInStatus { get; init; } = true;

    /// <summary>The level of the log line. With null, the notice appears only in the status.</summary>
    public LogLevel? Level { get; init; } = LogLevel.WarningLevel;

    /// <summary>The notice is logged when it has been raised this many times without being cleared.</summary>
    public int RaisesUntilLogged { get; init; } = 1;

    /// <summary>For a condition that an operator ends unnoticed. The status leaves the notice out while this returns false.</summary>
    public Func<bool>? HoldsWhile { get; init; }

    /// <summary>For a failure that repeats, and whose end nobody reports. The notice ends if it is not raised for so long.</summary>
    public TimeSpan? EndsAfter { get; init; }

    /// <summary>The status has the notice only if it is still raised this long after the first time.</summary>
    public TimeSpan ShownAfter { get; init; }

    /// <summary>For a condition that may be intended, and that no action ends. After this time, the notice fires no alert.</summary>
    public TimeSpan? AlertsFor { get; init; }

    public Exception? Cause { get; init; }

    /// <summary>Returns the notice for a message of another node. The status has it only while such messages keep arriving.</summary>
    public static Notice OfMessage(string text) => new(UntrustedText.Printable(text, MaxCharactersOfMessage))
    {
        ShownAfter = TimeSpan.FromMinutes(1),
        EndsAfter = TimeSpan.FromMinutes(1),
    };

    /// <summary>The line to log at INFO when the notice is cleared, if any.</summary>
    public string? WhenCleared { get; init; }
}
