using Paxos.Actors.Platforms;

namespace Paxos.Actors.Registers;

/// <summary>Decides when a process pauses its updates of one key, so that other processes get their share.</summary>
/// <remarks>
/// A process that writes without a break wins every race, and never learns that others are losing. So it pauses after a run of writes.
/// The run is short if another process has written lately. A loser waits for such a pause before it uses its next attempt.
/// tests/Benchmarks/hot-key.sh measures the shares and the cost.
/// </remarks>
internal sealed class UpdatePace(Platform platform)
{
    private const int WritesInShortRun = 8;

    // A long run lasts as long as this many pauses.
    private const int PausesInLongRun = 12;

    // A pause lasts as long as this many writes, because a rival must notice it, read, and write.
    private const int WritesInPause = 8;

    // After a short run, the pause is this many times as long, so that the runs of several rivals fit into it.
    private const int RivalPauseFactor = 3;

    // After this many pauses that no rival has used, one pause is this many times as long. A distant rival needs that.
    private const int LongPauseFactor = 8;

    private const double MinPauseMs = 20, MaxPauseMs = 2000, MaxBackoffMs = 500;

    // A moving average of the latency of the writes.
    private double writeMs;
    private ulong lastVersion;
    private long lastWrittenAt;
    private long runBeganAt;
    private int writesInRun;
    private int unusedPauses;
    private bool hasRival;

    public TimeProvider Time => platform.Time;

    /// <summary>True if the last write has had no answer, for example because its caller gave up. The next write may lose to it.</summary>
    public bool HasAbandonedWrite { get; private set; }

    private TimeSpan Pause => TimeSpan.FromMilliseconds(Math.Clamp(writeMs * WritesInPause, MinPauseMs, MaxPauseMs));

    /// <summary>Returns a random delay of up to 2^losses ms, which keeps competing writers from colliding again.</summary>
    public static TimeSpan Backoff(Platform platform, int losses) =>
        TimeSpan.FromMilliseconds(platform.Random.NextDouble() * Math.Min(Math.Pow(2, losses), MaxBackoffMs));

    /// <summary>Returns for how long a key must stay unchanged until a loser assumes that its writer pauses.</summary>
    public TimeSpan DrawQuietTime() => TimeSpan.FromMilliseconds(Math.Ceiling(writeMs * (1 + platform.Random.NextDouble())));

    /// <summary>Returns for how long a loser waits for a pause. Plain writes never pause, so the first waits are short.</summary>
    public TimeSpan Patience(int losses) => Pause * Math.Min(Math.Pow(2, losses - 1), PausesInLongRun + 1);

    /// <summary>Returns the pause that must precede the next write, or null. A pause ends the run.</summary>
    public TimeSpan? TakePause()
    {
        if (writesInRun < WritesInShortRun || (!hasRival && Time.GetElapsedTime(runBeganAt) < Pause * PausesInLongRun))
            return null;
        unusedPauses = hasRival ? 0 : (unusedPauses % LongPauseFactor) + 1;
        var factor = hasRival ? RivalPauseFactor : unusedPauses == LongPauseFactor ? LongPauseFactor : 1;
        (writesInRun, hasRival) = (0, false);
        return TimeSpan.FromMilliseconds(Math.Min(Pause.TotalMilliseconds * factor, MaxPauseMs));
    }

    /// <summary>Ends the run if the process has left the key alone for long enough.</summary>
    public void OnIdleEnded()
    {
        if (Time.GetElapsedTime(lastWrittenAt).TotalMilliseconds > writeMs * WritesInPause / 2)
            writesInRun = 0;
    }

    /// <summary>The write may still be applied, so the next change of the key is no sign of a rival.</summary>
    /// <param name="expected">The version in the write's condition.</param>
    public void OnAbandoned(ulong expected)
    {
        hasRival |= HasChangedSinceLastWrite(expected);
        (HasAbandonedWrite, lastVersion) = (true, 0);
    }

    /// <param name="expected">The version in the write's condition.</param>
    public void OnAnswer(ulong expected, Written written, long sentAt)
    {
        var tookMs = Time.GetElapsedTime(sentAt).TotalMilliseconds;
        // The limits keep one slow write, for example in a failover, from prolonging the pauses.
        writeMs = writeMs == 0 ? tookMs : Math.Min(4 * tookMs, ((3 * writeMs) + Math.Min(tookMs, 2 * writeMs)) / 4);
        hasRival |= (!written.Happened && !HasAbandonedWrite) || HasChangedSinceLastWrite(expected);
        HasAbandonedWrite = false;
        if (!written.Happened)
            return;
        if (writesInRun++ == 0)
            runBeganAt = sentAt;
        (lastVersion, lastWrittenAt) = (written.Version, Time.GetTimestamp());
    }

    private bool HasChangedSinceLastWrite(ulong version) => lastVersion != 0 && version != lastVersion;
}
