namespace Paxos.Protocol;

/// <summary>Computes the timeout after which an unanswered message is sent again, from the slowest recent answer.</summary>
/// <param name="retry">The shortest and the longest timeout.</param>
internal sealed class AnswerTimes(RetryDelays retry)
{
    private ulong slowestMs;

    // The last timeout of the last answered message, if that message was sent more than once. Otherwise 0.
    private ulong lastWaitMs;

    public void Add(Unanswered message, Now now) =>
        Add(now.MonotonicMs - message.SentMs, message.IsRepeated ? message.WaitMs : 0);

    /// <param name="tookMs">
    /// Milliseconds from the first copy of the message to its answer. Ignored if the message was repeated, because it is unknown which copy
    /// was answered.
    /// </param>
    /// <param name="repeatedMs">
    /// The last timeout in milliseconds if the message was repeated, otherwise 0. The next message begins with it (Karn's algorithm, RFC
    /// 6298, section 3).
    /// </param>
    public void Add(ulong tookMs, ulong repeatedMs)
    {
        lastWaitMs = repeatedMs;
        if (repeatedMs == 0)
            slowestMs = Math.Max(Math.Min(tookMs, (ulong)retry.Max.TotalMilliseconds), slowestMs - slowestMs / 8);
    }

    public TimeSpan Wait()
    {
        // Not Math.Clamp, which throws if the base is above the maximum.
        var waitMs = Math.Max(Math.Max(slowestMs * 2, lastWaitMs), retry.Base.TotalMilliseconds);
        return TimeSpan.FromMilliseconds(Math.Min(waitMs, retry.Max.TotalMilliseconds));
    }

    public void Write(CanonicalWriter writer)
    {
        writer.Number(slowestMs);
        writer.Number(lastWaitMs);
    }

    public void Read(ref CanonicalReader reader)
    {
        slowestMs = reader.Number();
        lastWaitMs = reader.Number();
    }
}
