namespace Paxos.Protocol.Log;

/// <summary>
/// A client's session in the log. It is opened when the first command needs it, and kept alive while the client is in use. Each opening has
/// its own token, so a late result of an earlier opening is ignored.
/// </summary>
internal sealed class ClientSession(UInt128 token, LogClientOptions settings, LogSettings log)
{
    // Of the open session.
    private ulong timeoutMs;
    private UInt128 openings;
    private ulong openingFirstMs;
    private ulong openingSentMs;
    private ulong? keepAliveFirstMs;
    private ulong keepAliveSentMs;

    // A restarted learner reports the results of earlier KeepAlives again, and these must not renew the session.
    private ulong keepAlives;

    /// <summary>The session's number in the log, or 0 if there is none.</summary>
    public ulong Number { get; private set; }

    public ulong Sequence { get; private set; }

    public ulong UsedMs { get; set; }

    /// <summary>The log renewed the session at this time or later.</summary>
    public ulong RenewedMs { get; private set; }

    public bool IsOpening { get; private set; }

    private UInt128 Token => unchecked(token + openings);

    public ulong NextSequence() => ++Sequence;

    public void Renew(ulong sentMs) => RenewedMs = Math.Max(RenewedMs, sentMs);

    /// <summary>
    /// Returns true if the client may send a command in this session now. At least a third of the session's timeout must be left, so that
    /// the command still finds the session in the log.
    /// </summary>
    public bool IsFresh(Now now) => Number != 0 && now.MonotonicMs - RenewedMs < timeoutMs / 3 * 2;

    public bool IsUsed(Now now) => Number != 0 && now.MonotonicMs - UsedMs < (ulong)settings.KeepAliveFor.TotalMilliseconds;

    public void Drop() => Number = 0;

    /// <summary>Returns the command that opens a session, for the first time or as a retry. Null: it is too early for a retry.</summary>
    /// <param name="atOnce">True: retry without waiting.</param>
    public Command? Open(Now now, bool atOnce)
    {
        if (IsOpening && !atOnce && now.MonotonicMs - openingSentMs < settings.RetryAfterMs)
            return null;
        if (!IsOpening)
        {
            openings++;
            openingFirstMs = now.MonotonicMs;
            Number = 0;
        }
        IsOpening = true;
        openingSentMs = now.MonotonicMs;
        return new Command.Open(Token, settings.SessionTimeoutMs ?? 0);
    }

    /// <summary>Returns true if this result has opened the session.</summary>
    public bool OnCompleted(Completed completed)
    {
        var (id, result) = completed;
        if (!IsOpening || id.Session != 0 || id.Key is not null || id.Token != Token || result.Kind != ResultKind.Done)
            return false;
        IsOpening = false;
        var reader = new CanonicalReader(result.Value.Bytes.Span);
        Number = reader.Number();
        // The shorter timeout counts, because an opening under old log rules gets the default, whatever the client asks for.
        timeoutMs = Math.Min(settings.SessionTimeoutMs ?? ulong.MaxValue, (completed.Settings ?? log).SessionTimeoutMs);
        Sequence = 0;
        keepAliveFirstMs = null;
        // The log may have applied any copy of the opening, so the first one counts.
        RenewedMs = openingFirstMs;
        return true;
    }

    public Command? KeepAlive(Now now)
    {
        if (Number == 0
            || !IsUsed(now)
            || now.MonotonicMs - RenewedMs < timeoutMs / 3
            || (keepAliveFirstMs is not null && now.MonotonicMs - keepAliveSentMs < settings.RetryAfterMs))
            return null;
        if (keepAliveFirstMs is null)
        {
            keepAliveFirstMs = now.MonotonicMs;
            keepAlives++;
        }
        keepAliveSentMs = now.MonotonicMs;
        return new Command.KeepAlive(Number, keepAlives);
    }

    public void OnKeptAlive(UInt128 nonce, Result result)
    {
        if (result.Kind == ResultKind.SessionExpired)
        {
            Drop();
        }
        else if (nonce == keepAlives && keepAliveFirstMs is { } firstMs)
        {
            Renew(firstMs);
            keepAliveFirstMs = null;
        }
    }
}
