using Akka.Event;

namespace Paxos.Actors.Monitoring;

/// <summary>The subject of a notice. Each topic has one owner, and the status lists the topics in this order.</summary>
internal enum NoticeTopic
{
    Storage,
    Journal,
    UnwrittenMembers,
    Peers,
    Quarantines,
    Damage,
    Heartbeats,
    DroppedMessages,
    Healing,
    Replicas,
    KeptStates,
    ClosedGroups,
}

/// <summary>A condition of the node that an operator should know of.</summary>
/// <param name="Key">Identifies the condition within its topic. A notice whose key is raised already is not logged again.</param>
/// <param name="Text">Names the cause and the remedy.</param>
internal sealed record Notice(string Key, string Text)
{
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

    public Exception? Cause { get; init; }

    /// <summary>The line to log at INFO when the notice is cleared, if any.</summary>
    public string? WhenCleared { get; init; }
}
