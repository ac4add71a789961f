using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Platforms;
using Paxos.Actors.Storage;
using Paxos.Protocol.Log;

namespace Paxos.Actors.Log;

/// <summary>
/// Renews the sessions that one process has in one log, and ends those that it cannot renew in time. All of them share one alarm, and
/// share their renewals.
/// </summary>
/// <remarks>
/// Invariant: a session gets no further renewal while one is in flight, until half of the time that the session had left has passed. So a
/// late cluster gets less work, and a lost renewal is still repeated in time.
/// </remarks>
[SuppressMessage("Design", "CA1001", Justification = "The alarm is disposed with the last session.")]
internal sealed class SessionKeeper(ISessionCalls calls)
{
    // A check looks at every session, so their number must not decide how often it runs. The shortest margin of a session is 333 ms.
    private static readonly TimeSpan MinPause = TimeSpan.FromMilliseconds(50);

    private readonly SessionContext context = calls.Sessions;
    private readonly Lock gate = new();

    // Each session with its last renewal, if it has had one.
    private readonly Dictionary<LogSession, Attempt?> sessions = [];

    // Null while there is no session.
    private Checks? checks;
    private ulong lastNonce;

    private TimeProvider Time => context.Platform.Time;

    public void Add(LogSession session)
    {
        lock (gate)
        {
            sessions.Add(session, null);
            checks ??= new Checks(Alarm.Create(Time, Check), Time.GetTimestamp());
            CheckWithin(session.Interval);
        }
    }

    public void Remove(LogSession session)
    {
        lock (gate)
        {
            if (!sessions.Remove(session) || sessions.Count > 0)
                return;
            checks!.Alarm.Dispose();
            checks = null;
        }
    }

    private void CheckWithin(TimeSpan pause)
    {
        var now = Time.GetElapsedTime(checks!.Since);
        if (now + pause >= checks.NextAt)
            return;
        checks.NextAt = now + pause;
        checks.Alarm.Set(pause);
    }

    private void Check()
    {
        List<LogSession> overdue = [];
        List<Attempt> attempts;
        lock (gate)
        {
            if (checks is null)
                return;
            checks.NextAt = TimeSpan.MaxValue;
            attempts = Plan(overdue);
            overdue.ForEach(Remove);
        }
        // Each on an alarm of its own, because a callback of the app may block.
        foreach (var session in overdue)
            Alarm.Once(Time, TimeSpan.Zero, session.GiveUp);
        foreach (var attempt in attempts)
            _ = RenewAsync(attempt);
    }

    // Returns the renewals to send, and sets the alarm.
    private List<Attempt> Plan(List<LogSession> overdue)
    {
        var (clockNow, now) = (context.Clock.GetTimestamp(), Time.GetTimestamp());
        var (pause, isAnyDue) = (TimeSpan.MaxValue, false);
        List<LogSession> renewed = [];
        foreach (var (session, last) in sessions)
        {
            if (session.Ended.IsCancellationRequested)
                continue;
            var silence = session.SilenceAt(clockNow);
            if (silence >= session.MaxSilence)
            {
                overdue.Add(session);
                continue;
            }
            // The clock of the sessions may jump, which no timer notices. So no pause is longer than an interval.
            pause = Min(pause, Min(session.Interval, session.MaxSilence - silence));
            var untilRepeat = last is null ? TimeSpan.Zero : last.Patience - Time.GetElapsedTime(last.BeganAt, now);
            var untilDue = Max(untilRepeat, session.RenewAfter - silence);
            if (untilDue > TimeSpan.Zero)
                pause = Min(pause, untilDue);
            isAnyDue |= untilDue <= TimeSpan.Zero;
            // A session that is half due joins the others, so that sessions with one timeout soon share all their renewals.
            if (untilDue <= TimeSpan.Zero || (untilRepeat <= TimeSpan.Zero && silence >= session.RenewAfter / 2))
                renewed.Add(session);
        }
        if (pause != TimeSpan.MaxValue)
            CheckWithin(Max(pause, MinPause));
        return isAnyDue ? Begin(renewed) : [];
    }

    private List<Attempt> Begin(List<LogSession> renewed)
    {
        var (clockNow, now) = (context.Clock.GetTimestamp(), Time.GetTimestamp());
        List<Attempt> attempts = [];
        foreach (var some in renewed.Chunk(RenewalResult.MaxSessions))
        {
            var patience = some.Min(session => Max(session.Interval, (session.MaxSilence - session.SilenceAt(clockNow)) / 2));
            attempts.Add(new Attempt(some, clockNow, now) { Patience = patience });
            foreach (var session in some)
                sessions[session] = attempts[^1];
        }
        return attempts;
    }

    private async Task RenewAsync(Attempt attempt)
    {
        try
        {
            var result = await SendAsync(attempt.Sessions).ConfigureAwait(false);
            HashSet<ulong> ended = [.. result.Ended], forbidden = [.. result.Forbidden];
            // First, because ending many sessions takes time.
            foreach (var session in attempt.Sessions.Where(each => !ended.Contains(each.Number) && !forbidden.Contains(each.Number)))
                session.Renew(attempt.SentAt);
            foreach (var session in attempt.Sessions.Where(each => ended.Contains(each.Number)))
                session.OnExpired();
        }
        catch (Exception e) when (e is PaxosException or ArgumentException or OperationCanceledException)
        {
            // The next renewal may arrive.
        }
        finally
        {
            lock (gate)
                attempt.End();
        }
    }

    private async Task<RenewalResult> SendAsync(LogSession[] renewed)
    {
        if (renewed is not [var only])
        {
            var numbers = ImmutableArray.CreateRange(renewed.Select(session => session.Number));
            var all = new Command.KeepAllAlive(numbers, Incarnations.Draw(context.Platform).Number);
            return RenewalResult.Decode(await calls.SendAsync(all, context.Stopped).ConfigureAwait(false));
        }
        try
        {
            await calls.SendAsync(new Command.KeepAlive(only.Number, Interlocked.Increment(ref lastNonce)), only.Ended)
                .ConfigureAwait(false);
            return default;
        }
        catch (SessionExpiredException)
        {
            return new RenewalResult(ImmutableArray.Create(only.Number));
        }
    }

    private static TimeSpan Min(TimeSpan one, TimeSpan other) => one < other ? one : other;

    private static TimeSpan Max(TimeSpan one, TimeSpan other) => one > other ? one : other;

    private sealed record Checks(Alarm Alarm, long Since)
    {
        /// <summary>When the alarm rings, counted from <see cref="Since"/>.</summary>
        public TimeSpan NextAt { get; set; } = TimeSpan.MaxValue;
    }

    /// <summary>One command that renews sessions.</summary>
    private sealed class Attempt(LogSession[] sessions, long sentAt, long beganAt)
    {
        /// <summary>Empty after <see cref="End"/>, so that one session does not keep all others in memory.</summary>
        public LogSession[] Sessions { get; private set; } = sessions;

        /// <summary>By the clock of the sessions.</summary>
        public long SentAt => sentAt;

        /// <summary>By the clock of the timers.</summary>
        public long BeganAt => beganAt;

        /// <summary>The sessions get no other renewal for this long.</summary>
        public TimeSpan Patience { get; set; }

        public void End() => (Patience, Sessions) = (Sessions.Min(session => session.Interval), []);
    }
}
