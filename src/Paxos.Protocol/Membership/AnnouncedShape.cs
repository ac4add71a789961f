namespace Paxos.Protocol.Membership;

/// <summary>How far a node has bound itself to the commands of its release. The numbers are on the wire.</summary>
internal enum ShapeStage
{
    /// <summary>The node refuses each release that lacks a part of these commands.</summary>
    Recorded = 0,

    /// <summary>The release has additions, and can still be rolled back.</summary>
    Offered = 1,

    /// <summary>The node has recorded the additions, because a command waits for them. It asks the other members to do the same.</summary>
    Promised = 2,

    /// <summary>All members have recorded the additions.</summary>
    Agreed = 3,
}

/// <summary>What a node's heartbeats say about the commands of a state machine.</summary>
/// <param name="Hash">Identifies the JSON of all commands of the release. 0: the node announces nothing.</param>
internal readonly record struct AnnouncedShape(ulong Hash, ShapeStage Stage)
{
    /// <summary>True if the node needs the announcements of the others.</summary>
    public bool IsOpen => Stage is ShapeStage.Offered or ShapeStage.Promised;
}
