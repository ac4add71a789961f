namespace Paxos.ZooKeeper.Tests.Simulation;

/// <summary>The faults and rare events that the storms must contain. Each of them is counted when it happens.</summary>
internal static class StormMarks
{
    public const string LinkBroken = "a connection broke";
    public const string LinkSilent = "a connection went silent, and no end noticed";
    public const string ServerGone = "a server ended while a client was connected";
    public const string Moved = "a client took its session to another server";
    public const string LeaderChanged = "the leader changed while a client was connected";
    public const string ServerWasBehind = "a client asked a server that had not applied what the client had seen";
    public const string Paused = "a client was silent for longer than its timeout";
    public const string Expired = "a session expired";
    public const string EphemeralExpired = "an ephemeral node was deleted because its session expired";
    public const string ToldExpired = "a client heard that its session had ended";
    public const string OldSessionRefused = "a client tried a session that it had closed";
    public const string Missed = "a client heard after a reconnect what it had missed";
    public const string Event = "a client got an event";
    public const string OwnEvent = "a client got an event about its own write";
    public const string SyncNeeded = "a sync began at a server that lacked acknowledged writes";
    public const string VersionRefused = "a write was refused because the version had changed";
    public const string TooEarly = "a write reached the log before an earlier one of the same client";
    public const string WriteWaited = "a write waited for others, to share a disk write";
    public const string TreeReplaced = "a server got a new copy of the tree while a client was connected";

    public static readonly string[] All =
    [
        LinkBroken, LinkSilent, ServerGone, Moved, LeaderChanged, ServerWasBehind, Paused, Expired, EphemeralExpired, ToldExpired,
        OldSessionRefused, Missed, Event, OwnEvent, SyncNeeded, VersionRefused, TooEarly,
        WriteWaited, TreeReplaced,
    ];
}
