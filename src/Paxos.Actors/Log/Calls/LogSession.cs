using System.Diagnostics.CodeAnalysis;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Platforms;
using Paxos.Actors.Storage;
using Paxos.Protocol;
using Paxos.Protocol.Log;

namespace Paxos.Actors.Log;

/// <summary>
/// A session of an app in one log, which a <see cref="SessionKeeper"/> renews. It numbers its commands so that the log applies each one
/// once. Any member can pass them on, because only the log stores the session.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "The source of the token holds nothing that must be released.")]
internal sealed class LogSession
{
    private static readonly TimeSpan PauseBeforeRetry = TimeSpan.FromMilliseconds(50);

    private readonly ISessionCalls calls;
    private readonly SessionContext context;
    private readonly TimeSpan timeout;
    private readonly CancellationTokenSource ended = new();
    private readonly TaskCompletionSource closing = new();
    private readonly Lock gate = new();

    // The numbers of the commands that wait for their results.
    private readonly HashSet<ulong> waiting = [];
    private ulong sequence;
    private ulong acknowledged;
    private volatile bool isEndedByStop;

    // The log last renewed the session at this time or later. So the session cannot end before its timeout has passed since this time.
    private long renewedAt;

    private LogSession(ISessionCalls calls, TimeSpan timeout, ulong number, long openedAt)
    {
        (this.calls, this.timeout, Number, renewedAt) = (calls, timeout, number, openedAt);
        context = calls.Sessions;
        calls.Keeper.Add(this);
        _ = context.Platform.Time.Detached(AwaitEndAsync);
        context.Platform.Observer?.OnSessionOpened(timeout, Ended);
    }

    /// <summary>The session's number in the log.</summary>
    public ulong Number { get; }

    /// <summary>Canceled before the log ends the session, as far as this process can tell, or when its actor system ends.</summary>
    public CancellationToken Ended => ended.Token;

    /// <summary>True if the log has ended the session, or cannot be reached. The owner need not wait for a close then.</summary>
    public bool IsLost => Ended.IsCancellationRequested && !isEndedByStop;

    /// <summary>True if the session may have expired. Unlike <see cref="Ended"/>, it does not wait for a timer.</summary>
    public bool IsOverdue => Silence >= MaxSilence;

    /// <summary>The time since the last renewal that the log has confirmed, measured from when the renewal was sent.</summary>
    public TimeSpan Silence => SilenceAt(context.Clock.GetTimestamp());

    /// <summary>The session needs a renewal after this <see cref="Silence"/>.</summary>
    public TimeSpan RenewAfter => timeout / 3;

    /// <summary>The session must end after this <see cref="Silence"/>.</summary>
    public TimeSpan MaxSilence => MaxSilenceOf(timeout);

    /// <summary>The least time between two renewals.</summary>
    public TimeSpan Interval => IntervalOf(timeout);

    /// <param name="timeout">The log ends the session after this time without a command or a sign of life.</param>
    /// <exception cref="NotAppliedException">There is no leader.</exception>
    /// <exception cref="OutcomeUnknownException">The session may open later. It then ends after its timeout.</exception>
    public static async Task<LogSession> OpenAsync(ISessionCalls calls, TimeSpan timeout, CancellationToken ct)
    {
        ct.ThrowIfCancellationRequested();
        var platform = calls.Sessions.Platform;
        var open = new Command.Open(Incarnations.Draw(platform).Number, (ulong)timeout.TotalMilliseconds);
        for (var since = platform.Time.GetTimestamp(); ;)
        {
            var sentAt = calls.Sessions.Clock.GetTimestamp();
            var opening = calls.SendAsync(open, CancellationToken.None);
            try
            {
                var number = NumberIn(await opening.WaitAsync(ct).ConfigureAwait(false));
                if (calls.Sessions.Clock.GetElapsedTime(sentAt) < MaxSilenceOf(timeout))
                    return new LogSession(calls, timeout, number, sentAt);
                // The answer is too late to rely on the session.
                _ = platform.Time.Detached(() => CloseAsync(calls, number));
                if (platform.Time.GetElapsedTime(since) >= calls.Sessions.OperationTimeout)
                    throw new OutcomeUnknownException("The cluster answered so late that the session may have ended already. Use a longer timeout.");
                open = open with { Token = Incarnations.Draw(platform).Number };
            }
            // A new cluster has sessions as soon as its leader has heard all members.
            catch (NotAppliedException e)
                when (e.Reason == NotAppliedReason.Forming && platform.Time.GetElapsedTime(since) < calls.Sessions.OperationTimeout)
            {
                await Task.Delay(PauseBeforeRetry, platform.Time, ct).ConfigureAwait(false);
            }
            catch (OperationCanceledException)
            {
                _ = platform.Time.Detached(() => SessionWithdrawal.RunAsync(calls, open, opening));
                throw;
            }
        }
    }

    /// <inheritdoc cref="IMachineCalls.ApplyAsync"/>
    /// <exception cref="SessionExpiredException">The session has ended. The command was not applied.</exception>
    public async Task<Value> ApplyAsync(Value payload, CancellationToken ct)
    {
        if (Ended.IsCancellationRequested)
            throw new SessionExpiredException("The session has ended. The command was not applied.");
        var command = Next(payload);
        var sentAt = context.Clock.GetTimestamp();
        try
        {
            var result = await calls.SendAsync(command, ct).ConfigureAwait(false);
            Renew(sentAt);
            // The result may grant a lock, and the timer may not have fired since this process was paused.
            if (IsOverdue && !Ended.IsCancellationRequested)
                _ = context.Platform.Time.Detached(CloseAsync);
            return result;
        }
        catch (SessionExpiredException)
        {
            OnExpired();
            throw;
        }
        finally
        {
            Acknowledge(command.Sequence);
        }
    }

    /// <summary>Ends the session. If the log cannot be reached, the log ends the session after its timeout.</summary>
    public async Task CloseAsync()
    {
        using var holding = context.Holdings.Add();
        closing.TrySetResult();
        // First, because a lock of this session can belong to another session as soon as the log has the command.
        End();
        await CloseAsync(calls, Number).ConfigureAwait(false);
    }

    /// <param name="now">A timestamp of <see cref="SessionContext.Clock"/>.</param>
    public TimeSpan SilenceAt(long now) => context.Clock.GetElapsedTime(Volatile.Read(ref renewedAt), now);

    /// <summary>Notes that the log has confirmed a command which was sent at this timestamp.</summary>
    public void Renew(long sentAt)
    {
        lock (gate)
            Volatile.Write(ref renewedAt, Math.Max(renewedAt, sentAt));
    }

    /// <summary>Ends the session, because the log does not have it any more.</summary>
    public void OnExpired()
    {
        ReportExpiry();
        End();
    }

    /// <summary>Ends the session, because it was not renewed in time. The app's callbacks run on this thread.</summary>
    public void GiveUp()
    {
        if (Ended.IsCancellationRequested)
            return;
        ReportExpiry();
        AlarmThreads.CancelHere(ended);
        _ = CloseAsync();
    }

    /// <summary>Returns the number in the result of <see cref="Command.Open"/>.</summary>
    public static ulong NumberIn(Value result) => new CanonicalReader(result.Bytes.Span).Number();

    private static async Task CloseAsync(ISessionCalls calls, ulong number)
    {
        try
        {
            await calls.SendAsync(new Command.Close(number), calls.Sessions.Stopped).ConfigureAwait(false);
        }
        catch (Exception e) when (e is PaxosException or ArgumentException or OperationCanceledException)
        {
            // The log ends the session after its timeout.
        }
    }

    // A lost sign of life is repeated several times before the session ends.
    private static TimeSpan IntervalOf(TimeSpan timeout) => TimeSpan.FromTicks(Math.Min(TimeSpan.TicksPerSecond, timeout.Ticks / 6));

    // A lock of the session may soon belong to another session. The app must stop using the lock before that.
    private static TimeSpan MaxSilenceOf(TimeSpan timeout) => timeout - (IntervalOf(timeout) * 2);

    private Command.Apply Next(Value payload)
    {
        lock (gate)
        {
            if (sequence - acknowledged >= (ulong)context.MaxInFlight)
            {
                throw new NotAppliedException(
                    NotAppliedReason.Overloaded,
                    "The session has too many calls in progress (paxos.log.session-max-in-flight). Try again later.");
            }
            waiting.Add(++sequence);
            return new Command.Apply(Number, sequence, acknowledged, payload);
        }
    }

    // Nobody waits for this command any more. The next command tells the log, which then forgets the result. If the log has not applied the
    // command by then, it never will.
    private void Acknowledge(ulong done)
    {
        lock (gate)
        {
            waiting.Remove(done);
            while (acknowledged < sequence && !waiting.Contains(acknowledged + 1))
                acknowledged++;
        }
    }

    private async Task AwaitEndAsync()
    {
        using var holding = context.Holdings.Add();
        await using var whenEnding = context.Holdings.Ending.UnsafeRegister(static session => ((LogSession)session!).OnStop(), this)
            .ConfigureAwait(false);
        await using var whenStopped = context.Stopped.UnsafeRegister(static session => ((LogSession)session!).End(), this)
            .ConfigureAwait(false);
        await Task.Delay(Timeout.InfiniteTimeSpan, context.Platform.Time, Ended).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        calls.Keeper.Remove(this);
        // Only the owner may close the session, because it may still use a lock of the session.
        if (isEndedByStop)
            await closing.Task.ConfigureAwait(false);
    }

    private void ReportExpiry()
    {
        if (!Ended.IsCancellationRequested)
            context.Platform.Observer?.OnSessionExpired(Number);
    }

    private void OnStop()
    {
        isEndedByStop = !Ended.IsCancellationRequested;
        End();
    }

    private void End() => AlarmThreads.Cancel(context.Platform, ended);
}
