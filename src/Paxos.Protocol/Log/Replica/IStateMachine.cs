// Only the type Stream is used. The host decides whether it is a file or memory.
#pragma warning disable RS0030

namespace Paxos.Protocol.Log;

/// <summary>The position and the time of a command. They are the same on every node.</summary>
/// <param name="Index">Counts all calls that can change the state, from 1. A watch that continues after a number misses nothing.</param>
/// <param name="TimeMs">The log's time in milliseconds. It never goes back, and does not depend on wall clocks.</param>
/// <param name="WallMs">The leader's wall clock, in milliseconds since 1970 UTC. It may be wrong, so use it only as data.</param>
/// <param name="Session">0: the command has no session.</param>
public readonly record struct Context(ulong Slot, ulong Index, ulong TimeMs, ulong WallMs, ulong Session, ulong Sequence)
{
    /// <summary>See <see cref="BatchLimits.StateBytes"/>.</summary>
    internal long LimitBytes { get; init; }

    /// <summary>The rules of the command's entry.</summary>
    internal EntryRules Rules { get; init; }
}

/// <summary>
/// The attempts of one call share an idempotency key, although their bytes differ. Only an attempt that writes and succeeds uses it up.
/// </summary>
internal enum AttemptKind
{
    None,

    /// <summary>The attempt changes nothing, even if it succeeds.</summary>
    Checks,

    Writes,
}

internal interface IOutput
{
    /// <summary>Sets the command's result, which every retry gets too.</summary>
    void Result(Value result);

    /// <summary>Sends a notification to everyone who watches the topic. The <see cref="WatchHistory"/> keeps the latest ones.</summary>
    void Notify(string topic, Value notification);

    /// <summary>Sends a notification that other replicas may drop, so the digest does not cover it.</summary>
    void NotifyOutsideDigest(string topic, Value notification) => Notify(topic, notification);

    /// <summary>Sends notifications that belong together.</summary>
    void Notify(INotificationSet set)
    {
        foreach (var (topic, notification) in set.About())
            Notify(topic, notification);
    }
}

/// <summary>
/// A deterministic state machine. It may depend only on its state, the command and the context. One thread at a time calls it.
/// </summary>
internal interface IStateMachine
{
    /// <summary>
    /// Applies one command. An exception becomes its result, so it must be thrown on every node or on none. The replica undoes
    /// nothing.
    /// </summary>
    /// <exception cref="UndecodableCommandException">Nothing has changed, and other nodes may be able to apply the command.</exception>
    void Apply(in Context context, Value command, IOutput output);

    /// <summary>The session was closed or has expired. Removes everything that belongs to it.</summary>
    void OnSessionClosed(ulong session, in Context context, IOutput output) { }

    /// <summary>Called only for sessions with a timeout of their own.</summary>
    void OnSessionOpened(ulong session, ulong timeoutMs, in Context context, IOutput output) { }

    /// <summary>
    /// The log's time has reached <see cref="DueMs"/>. Makes one change that is due, so that each notification has its own
    /// <see cref="Context.Index"/>. Called again while something is due, up to <see cref="LogSettings.DueMaxPerSlot"/> times per slot.
    /// </summary>
    void OnTime(in Context context, IOutput output) { }

    ulong DueMs => ulong.MaxValue;

    /// <summary>
    /// This cluster has replaced the one that wrote the state, and all sessions have ended. The old cluster may have gone on after this state.
    /// </summary>
    /// <param name="graceMs">The state machine grants no lock for this much log time.</param>
    void OnSuccession(ulong graceMs, in Context context, IOutput output) { }

    /// <summary>An estimate of the state's memory, for the quota. Equal states have equal sizes.</summary>
    long SizeBytes => 0;

    /// <summary>Returns true if the command is to be refused when the quota is reached.</summary>
    bool MayGrow(Value command) => false;

    /// <summary>Returns true if this result says that the command has changed nothing, and may succeed in a later slot.</summary>
    bool AsksForRetry(Value result) => false;

    /// <summary>Says whether the command is an attempt. It must not throw, whatever the bytes are.</summary>
    AttemptKind AttemptIn(Value command) => AttemptKind.None;

    /// <summary>Returns true if this result of an attempt says that it has succeeded.</summary>
    bool HasSucceeded(Value result) => true;

    /// <summary>
    /// The encoded settings that change what a command does. They begin as those of this node. The replica then sets those of the log.
    /// </summary>
    Value Settings { get => default; set { } }

    /// <summary>The highest version that this code supports. Every state machine begins at version 0.</summary>
    int NewestVersion => 0;

    /// <summary>Called for each version in turn: at the entry that brings it, or before <see cref="Restore"/>.</summary>
    void UseVersion(int version) { }

    /// <summary>A hash of the state that is equal in all processes, or null if the state machine has none.</summary>
    ulong? StateHash => null;

    /// <summary>Answers a question about the state, and changes nothing. The caller gets any exception.</summary>
    Value Query(Value question);

    /// <summary>Returns a view that later commands do not change. This must be fast, because the log waits.</summary>
    ISnapshotView Freeze();

    /// <summary>The replica sets them before <see cref="Freeze"/> and <see cref="Restore"/>.</summary>
    SnapshotRules SnapshotRules { set { } }

    /// <summary>Replaces the state by one that a view has written. After an exception, the state machine is not used any more.</summary>
    /// <exception cref="InvalidDataException">The bytes are not a snapshot of this state machine.</exception>
    /// <exception cref="EndOfStreamException">The snapshot ends too early.</exception>
    void Restore(Stream snapshot);

    /// <summary>Called after <see cref="Restore"/>, with the last <see cref="Context.Index"/> in the snapshot.</summary>
    void OnRestored(ulong index) { }
}

internal interface ISnapshotView
{
    /// <summary>Writes the whole state. Called once, on any thread.</summary>
    void Write(Stream snapshot);
}

/// <summary>Notifications of one command that reach each watcher together, each with another topic. Any thread may read the set.</summary>
internal interface INotificationSet
{
    /// <summary>The log and the actors read at most this many notifications of a set, because a set may have millions.</summary>
    const int MaxEager = 128;

    int Count { get; }

    /// <summary>The memory that the set keeps alive. It is the same on all replicas.</summary>
    long SizeBytes { get; }

    /// <summary>Returns the notifications of a topic or a prefix, lazily, and in the same order on all replicas.</summary>
    IEnumerable<(string Topic, Value Notification)> About(string topicOrPrefix = "", bool isPrefix = true);
}

/// <param name="NeedsParameters">See <see cref="EntryRules.SnapshotsNeedParameters"/>.</param>
internal readonly record struct SnapshotRules(bool NeedsParameters)
{
    public static SnapshotRules Of(EntryRules rules) => new(rules.SnapshotsNeedParameters);
}
