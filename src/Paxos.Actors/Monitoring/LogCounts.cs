using Paxos.Protocol;
using Paxos.Protocol.Log;

namespace Paxos.Actors.Monitoring;

internal sealed class LogCounts
{
    private long pendingCalls;
    private long queuedBytes;
    private long snapshotHoldTicks;

    /// <summary>The outcome is a label of the metric.</summary>
    public IReadOnlyList<(string Outcome, Count Count)> Commands { get; } =
        [("applied", new Count()), ("failed", new Count()), ("session-expired", new Count()), ("refused", new Count()), ("overloaded", new Count()),
            ("no-leader", new Count()), ("unknown", new Count())];

    public IReadOnlyList<(string Outcome, Count Count)> Reads { get; } =
        [("confirmed", new Count()), ("overloaded", new Count()), ("no-leader", new Count())];

    public Count Proposals { get; } = new();

    public Count LeaderChanges { get; } = new();

    public Count Snapshots { get; } = new();

    public Count SnapshotFailures { get; } = new();

    public Count SnapshotBytes { get; } = new();

    public Count QuotaRefusals { get; } = new();

    public TimeSpan LongestSnapshotHold => TimeSpan.FromTicks(Volatile.Read(ref snapshotHoldTicks));

    public long PendingCalls { get => Volatile.Read(ref pendingCalls); set => Volatile.Write(ref pendingCalls, value); }

    /// <summary>In bytes. 0 if this node does not lead.</summary>
    public long QueuedBytes { get => Volatile.Read(ref queuedBytes); set => Volatile.Write(ref queuedBytes, value); }

    /// <summary>Only the learner calls this method.</summary>
    public void SnapshotHeld(TimeSpan time) => Volatile.Write(ref snapshotHoldTicks, Math.Max(snapshotHoldTicks, time.Ticks));

    public void Ended(Effect.Told told)
    {
        switch (told)
        {
            case CallCompleted { Result.Kind: ResultKind.Done }:
                Commands[0].Count.Add();
                break;
            case CallCompleted { Result.Kind: ResultKind.Failed }:
                Commands[1].Count.Add();
                break;
            case CallCompleted { Result.Kind: ResultKind.OverQuota }:
                QuotaRefusals.Add();
                break;
            case CallCompleted { Result.Kind: ResultKind.SessionExpired }:
                Commands[2].Count.Add();
                break;
            case CallCompleted { Result.Kind: ResultKind.Busy or ResultKind.KeysFull }:
                Commands[4].Count.Add();
                break;
            // The caller sends the command again.
            case CallCompleted { Result.Kind: ResultKind.Revoked }:
                break;
            case CallCompleted:
                Commands[3].Count.Add();
                break;
            case CallNotApplied m:
                Commands[m.Reason == CallRejection.Overloaded ? 4 : 5].Count.Add();
                break;
            case CallUnknown:
                Commands[6].Count.Add();
                break;
            case ReadReady:
                Reads[0].Count.Add();
                break;
            case ReadFailed m:
                Reads[m.Reason == CallRejection.Overloaded ? 1 : 2].Count.Add();
                break;
        }
    }
}

/// <summary>A thread-safe counter.</summary>
internal sealed class Count
{
    private long value;

    public long Value => Volatile.Read(ref value);

    public void Add(long more = 1) => Interlocked.Add(ref value, more);
}
