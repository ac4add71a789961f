namespace Paxos.Protocol;

/// <summary>
/// Decides when an unanswered message is sent again. The timeout doubles with each copy, because late answers usually mean that the nodes
/// or the network are busy.
/// </summary>
internal sealed class Unanswered
{
    private ulong againMs;

    public Unanswered(Now now, TimeSpan wait)
        : this(now.MonotonicMs, (ulong)wait.TotalMilliseconds, now.MonotonicMs + (ulong)wait.TotalMilliseconds, false)
    {
    }

    private Unanswered(ulong sentMs, ulong waitMs, ulong againMs, bool isRepeated) =>
        (SentMs, WaitMs, this.againMs, IsRepeated) = (sentMs, waitMs, againMs, isRepeated);

    /// <summary>The time of the first copy, as <see cref="Now.MonotonicMs"/>.</summary>
    public ulong SentMs { get; }

    /// <summary>Milliseconds between the last copy and the next one.</summary>
    public ulong WaitMs { get; private set; }

    public bool IsRepeated { get; private set; }

    /// <summary>
    /// Returns true if another copy is to be sent now. A copy that is due a little later is sent too, because the timer does not fire again
    /// soon.
    /// </summary>
    public bool TryRepeat(Now now, RetryDelays retry)
    {
        if (now.MonotonicMs + (ulong)retry.Base.TotalMilliseconds / 2 < againMs)
            return false;
        IsRepeated = true;
        WaitMs = Math.Min(WaitMs * 2, (ulong)retry.Max.TotalMilliseconds);
        againMs = now.MonotonicMs + WaitMs;
        return true;
    }

    /// <summary>Lets the next timer send a copy, because a node that was away is back.</summary>
    public void Expire(RetryDelays retry) => (againMs, WaitMs) = (0, (ulong)retry.Base.TotalMilliseconds);

    public void Write(CanonicalWriter writer)
    {
        writer.Number(SentMs);
        writer.Number(WaitMs);
        writer.Number(againMs);
        writer.Flag(IsRepeated);
    }

    public static Unanswered Read(ref CanonicalReader reader) => new(reader.Number(), reader.Number(), reader.Number(), reader.Flag());
}
