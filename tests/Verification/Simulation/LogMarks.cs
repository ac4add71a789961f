namespace Paxos.Verification.Simulation;

internal static class LogMarks
{
    public const string Snapshot = "a node caught up by a snapshot";
    public const string Fetched = "a node fetched what it had missed";
    public const string Read = "a read was confirmed";
    public const string Vouched = "a follower vouched for its own read";
    public const string CrashKept = "a crash kept a write that nobody had heard of";
    public const string CrashLost = "a crash lost a write that nobody had heard of";
    public const string Expired = "a command met an expired session";
    public const string SessionEnded = "a session ended";
    public const string OwnTimeout = "a session with a timeout of its own ended";
    public const string KeyExpired = "a register expired";
    public const string AskedAgain = "a command was asked for again at another node";
    public const string Repeated = "a command came to the log twice";
    public const string Reconfigured = "reconfigured";
    public const string RemovedItself = "a leader removed itself";
    public const string RemovedWhileNeeded = "a member was removed that another group still needed";
    public const string Promoted = "a learner was promoted";
    public const string Replaced = "a node was replaced";
    public const string DiskLost = "a disk was lost";
    public const string ChangeReported = "a caller was told that its change of the members is done";
    public const string ChangeWaited = "a change of the members waited for voters that lagged";
    public const string DoneLater = "a change of the members was in force before it was done";
    public const string DiskLostAhead = "a disk was lost while another voter lagged";
    public const string Retired = "a removed node learned that it was";
    public const string PassedOver = "a damaged snapshot was passed over";
    public const string Transfer = "money was moved";
    public const string TransferRefused = "an account had too little";
    public const string OldCopy = "an old copy of a disk was put back";
    public const string OldCopyRefused = "an old copy of a disk was found out";
    public const string RulesUsed = "the log began to use new rules";
    public const string SettingsChanged = "a leader changed the settings in force";
    public const string VersionUsed = "a version of the state machine came into force";
    public const string StoppedAtVersion = "a replica that was rolled back too far stopped";
    public const string StoppedAtCommand = "a replica stopped before a command that it cannot decode";
    public const string KeyUsedAgain = "an idempotency key was used for a new command";
    public const string KeyStillKept = "an idempotency key that was used again was still kept";
    public const string TooLate = "a command came too late to be applied";
    public const string CameDamaged = "another node's snapshot came damaged";

    public const string StartedWhileDeleting = "a role started while its old events were being deleted";

    public static readonly string[] All =
    [
        Snapshot, Fetched, Read, CrashKept, CrashLost, Expired, SessionEnded, OwnTimeout, KeyExpired, AskedAgain, Repeated, Reconfigured, RemovedItself,
        RemovedWhileNeeded, Promoted, Replaced, DiskLost, ChangeReported, ChangeWaited, DoneLater, DiskLostAhead, Retired, PassedOver, OldCopy, OldCopyRefused,
        CameDamaged, Transfer, TransferRefused, StartedWhileDeleting, RulesUsed, KeyUsedAgain, KeyStillKept, TooLate,
        SettingsChanged, VersionUsed, StoppedAtVersion, StoppedAtCommand, Vouched,
    ];
}

/// <summary>Rare events of runs with <see cref="SimulationOptions.FoundsByOrder"/>.</summary>
internal static class FoundingMarks
{
    public const string Repeated = "the order to found the cluster was repeated";
    public const string Lost = "a crash lost the order to found the cluster";
    public const string ToWiped = "an empty node of a living cluster was ordered to found one";

    public static readonly string[] All = [Repeated, Lost, ToWiped];
}

internal static class DecisionMarks
{
    public const string Decided = "a name was decided";
    public const string Undecided = "a read was told undecided";
    public const string Theirs = "a proposal met another's decision";
    public const string Outbid = "a proposer was outbid";
    public const string Adopted = "a proposer adopted another's value";
    public const string Copied = "a voter copied decisions";
    public const string Moved = "voters changed under a proposal";
    public const string HandedBack = "another node answered a call that was handed on";
    public const string HandedOnUnknown = "a call that was handed on ended unknown";
    public const string NotApplied = "a call about a decision ended as not applied";

    public static readonly string[] All =
        [Decided, Undecided, Theirs, Outbid, Adopted, Copied, Moved, HandedBack, HandedOnUnknown, NotApplied];
}

/// <summary>Rare events in the life of leases. They happen only in runs with <see cref="SimulationOptions.LeaseOwners"/>.</summary>
internal static class LeaseMarks
{
    public const string WonFromQueue = "an owner that waited got the lease";
    public const string Refused = "a lease was refused, because another owner held it";
    public const string Expired = "a lease was not renewed in time";
    public const string TakenOver = "a process took over the lease of an earlier process of the same owner";
    public const string GivenUpFirst = "an owner had given up a lease before the log did";
    public const string Paused = "an owner paused while it held a lease";
    public const string LeaderChanged = "the leader changed while a lease was held";
    public const string Ended = "an admin ended a lease on which its owner relied";
    public const string EndedRenewal = "the owner of an ended lease tried to renew it";
    public const string EndedAcquisition = "the owner of an ended lease asked for it again";

    public static readonly string[] All =
        [WonFromQueue, Refused, Expired, TakenOver, GivenUpFirst, Paused, LeaderChanged, Ended, EndedRenewal, EndedAcquisition];
}
