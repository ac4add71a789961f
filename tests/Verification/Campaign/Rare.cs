using Paxos.Verification.Simulation;

namespace Paxos.Verification.Campaign;

/// <summary>The events that a campaign counts. If one never happens, the campaign has not tested it.</summary>
internal static class Rare
{
    // Faults
    public const string Crash = "a node crashed";
    public const string PowerLoss = "a node lost power";
    public const string PowerLossOfAll = "all nodes lost power at once";
    public const string PowerLossInSync = "a node lost power between a write and its sync";
    public const string UnsyncedLost = "a power loss dropped data that was not synced";
    public const string Pause = "a process was paused";
    public const string AppCrash = "an app crashed";
    public const string Drift = "a clock drifted";
    public const string ClockShift = "a wall clock jumped";
    public const string SlowDisk = "a disk was slow";
    public const string SyncFailed = "a sync failed";
    public const string DiskFull = "a write failed on a full disk";
    public const string StartFailed = "a node could not start on its failing disk";
    public const string SegmentsLostEnd = "damage took acknowledged records from the end of the segments";
    public const string SqliteLostEnd = "damage took acknowledged records from the end of a SQLite file";
    public const string SnapshotDamaged = "a snapshot was damaged";
    public const string StoreDamaged = "damage took rows from a store of decisions";
    public const string DamageRefused = "a damaged node refused to take part";
    public const string DamageSurvived = "a damaged node went on";
    public const string Cut = "a cut lost a message";
    public const string Lost = "a message was lost at random";
    public const string Late = "a message came seconds late";
    public const string Duplicated = "a message came twice";
    public const string SlowLink = "a large message crawled over a slow link";

    // A sick minority
    public const string ServedBesideRestore = "an app was served while a member restored its state";
    public const string ServedBesideSlowDisk = "an app was served while a member had a slow disk";
    public const string ServedBesideFullDisk = "an app was served while a member had a full disk";
    public const string ServedBesideFailingDisk = "an app was served while a member had a failing disk";
    public const string ServedBesideStoppedReplica = "an app was served while a member had a stopped replica";
    public const string ServedBesideCutLink = "an app was served while a member was cut off from a leader";

    // The operator
    public const string Added = "a member was added";
    public const string Replaced = "a member was replaced";
    public const string Removed = "a member was removed";
    public const string Transferred = "the leadership was transferred";
    public const string Rolled = "the nodes restarted one by one";
    public const string SettingsChanged = "a changed setting came into force";
    public const string Migrated = "a node migrated its decisions to the store";
    public const string GroupAdded = "a group was added later";
    public const string GroupAddedWithoutFounders = "a group was added when most founders were gone";
    public const string BackedUp = "a backup was taken";
    public const string Restored = "a cluster was restored from a backup";
    public const string Recovered = "a cluster was recovered from one node's disk";
    public const string RemovedCameBack = "a removed or replaced node came back";
    public const string AncestorStopped = "a node of the cluster before a restore came back, and stopped";

    // Self-healing
    public const string HealedWiped = "an empty node replaced its predecessor by itself";
    public const string HealedGone = "a learner took the place of a voter by itself";
    public const string EvictedReturned = "an evicted node came back with its data";
    public const string ReplacedInHaste = "two voters were replaced, each as soon as all nodes were ready";
    public const string AddressReused = "the address of a dead voter led to a live one";
    public const string KeptVolume = "a node of an unrelated, recovered cluster met the members";
    public const string LateVolume = "a replaced disk came back, and joined again by itself";
    public const string FounderBehindProxy = "a founder came back empty behind a proxy, and founded no second cluster";
    public const string MajorityWiped = "most founders came back empty, and founded no second cluster";
    public const string FoundersWiped = "all founders came back empty, and founded no second cluster";

    // Clients
    public const string SnapshotInstalled = "a node caught up from another node's snapshot";
    public const string Unknown = "a call ended with an unknown outcome";
    public const string Refused = "a call was not applied";
    public const string Cancelled = "a call was cancelled before its answer";
    public const string LateAnswer = "a call was answered after more than two seconds";
    public const string UnknownApplied = "a call without an answer had taken effect";
    public const string ConditionFailed = "the condition of a write did not hold";
    public const string KeyRepeated = "a command was repeated with its idempotency key";
    public const string ResultDropped = "a retry found its idempotency key without the result";
    public const string KeyRefused = "an idempotency key was refused at the capacity";
    public const string GatewayGaveUp = "a gateway gave up a call, and a later call of its sender was answered";
    public const string GatewayReplaced = "a gateway was replaced during a call, and a later call of its sender was answered";
    public const string OtherValueDecided = "a proposal got another client's value";
    public const string DecisionsListed = "decisions were listed";
    public const string DecisionRetired = "a call met a retired name";
    public const string DecisionAwaited = "a wait for a decision was answered";
    public const string WatchReset = "a watch was reset while it ran";
    public const string WatchResumed = "a watch went on after an earlier revision";
    public const string SessionEnded = "a session ended while it held something";
    public const string LockWaited = "a lock was won from the queue";
    public const string LockLost = "a holder lost its lock";
    public const string LockTakenFromPaused = "a lock was won while its last holder was paused";
    public const string LockTriedLate = "an attempt to take a lock was answered after the lock's timeout";
    public const string AcquireCancelled = "a request for a free lock was cancelled";
    public const string LeaderObserved = "an observer saw a new leader of an election";
    public const string LeaseWon = "an Akka.NET lease was won";
    public const string ServedWhileReady = "a ready node served a read";
    public const string BehindNotReady = "a node was not ready because it was catching up";
    public const string WriteVisibleFirst = "a write was in the local copy before it was answered";
    public const string IdleDeadline = "the leader changed in an idle group with a deadline";

    public static IEnumerable<string> All => typeof(Rare).GetFields().Select(constant => (string)constant.GetRawConstantValue()!).Concat(KeySetHistory.RareEvents);
}
